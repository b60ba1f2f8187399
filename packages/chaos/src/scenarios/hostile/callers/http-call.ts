import { Agent, request, type OutgoingHttpHeaders } from 'node:http';

import type { KindContext, ServerPorts } from '../kind.ts';
import { labelOfResponse } from './response-label.ts';

/** Whoever heard nothing for so long was left hanging. */
export const HANGING_MS = 10_000;
export const NO_ANSWER = 'no answer';
export const CLOSED = 'connection closed';

export interface HttpCall {
  readonly method?: string;
  readonly path: string;
  readonly headers?: OutgoingHttpHeaders;
  /** A list of pieces is sent without its length. */
  readonly body?: Uint8Array | string | readonly Uint8Array[];
}

const agent = new Agent({ keepAlive: true });

/** Asks a server in HTTP, counts what came back, and tells it. */
export async function httpCall(
  { tally }: KindContext,
  { clients: port }: ServerPorts,
  { method = 'GET', path, headers = {}, body }: HttpCall,
): Promise<string> {
  const since = performance.now();
  const heard = await new Promise<string>((resolve) => {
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
    // An answer that came before the body was sent is on its way to its own listener.
    sent.on('error', () => setImmediate(() => resolve(CLOSED)));
    if (Array.isArray(body)) {
      for (const piece of body as readonly Uint8Array[]) sent.write(piece);
      sent.end();
    } else {
      sent.end(body);
    }
  });
  tally.received(heard, performance.now() - since);
  return heard;
}
