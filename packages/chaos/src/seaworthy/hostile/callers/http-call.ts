import { Agent, request, type OutgoingHttpHeaders } from 'node:http';

import type { KindContext, ServerPorts } from '../kind.ts';
import { labelOfResponse } from './response-label.ts';

/** A request without a response for this long counts as hanging. */
export const HANGING_MS = 10_000;
export const NO_ANSWER = 'no answer';
export const CLOSED = 'connection closed';

export interface HttpCall {
  readonly method?: string;
  readonly path: string;
  readonly headers?: OutgoingHttpHeaders;
  /** If the body is an array of pieces, it is sent with chunked encoding. */
  readonly body?: Uint8Array | string | readonly Uint8Array[];
}

const agent = new Agent({ keepAlive: true });

/** Sends an HTTP request, counts the response, and resolves with its label. */
export async function httpCall(
  { tally }: KindContext,
  { clients: port }: ServerPorts,
  { method = 'GET', path, headers = {}, body }: HttpCall,
): Promise<string> {
  const since = performance.now();
  const label = await new Promise<string>((resolve) => {
    const sent = request({ host: '127.0.0.1', port, method, path, headers, agent }, (response) => {
      let text = '';
      response.on('data', (piece: Buffer) => {
        if (text.length < 1000) text += piece.toString('latin1');
      });
      response.on('close', () => resolve(labelOfResponse(response.statusCode ?? 0, text)));
    });
    const timer = setTimeout(() => {
      resolve(NO_ANSWER);
      sent.destroy();
    }, HANGING_MS);
    sent.on('close', () => clearTimeout(timer));
    // Deferred, so that a response that arrived before the body was sent is reported first.
    sent.on('error', () => setImmediate(() => resolve(CLOSED)));
    if (Array.isArray(body)) {
      for (const piece of body as readonly Uint8Array[]) sent.write(piece);
      sent.end();
    } else {
      sent.end(body);
    }
  });
  tally.received(label, performance.now() - since);
  return label;
}
