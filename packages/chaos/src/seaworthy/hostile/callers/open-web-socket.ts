import { NATIVE_PATH, NATIVE_PROTOCOL } from '@seaworthy/client/wire';
import { WebSocket } from 'ws';

import type { KindContext, ServerPorts } from '../kind.ts';
import { CLOSED, HANGING_MS } from './http-call.ts';
import { labelOfResponse } from './response-label.ts';

/** A connection that ended without a closing handshake. */
const ABNORMAL = 1006;

/**
 * Opens a native protocol WebSocket, and counts the result of the handshake and the close code. Resolves with null if
 * the server refused the connection, or if the step ended first.
 */
export async function openWebSocket(
  { tally, signal }: KindContext,
  { clients: port }: ServerPorts,
): Promise<WebSocket | null> {
  const since = performance.now();
  const record = (what: string): void => tally.received(what, performance.now() - since);
  const socket = new WebSocket(`ws://127.0.0.1:${port}${NATIVE_PATH}`, NATIVE_PROTOCOL, {
    perMessageDeflate: false,
    handshakeTimeout: HANGING_MS,
  });
  socket.on('error', () => undefined);
  return await new Promise((resolve) => {
    let isRefused = false;
    const giveUp = (): void => {
      leave(socket);
      resolve(null);
    };
    signal.addEventListener('abort', giveUp, { once: true });
    const decided = (): void => signal.removeEventListener('abort', giveUp);
    socket.once('unexpected-response', (_request, response) => {
      isRefused = true;
      let text = '';
      response.on('data', (piece: Buffer) => (text += piece.toString('latin1')));
      response.on('close', () => {
        record(labelOfResponse(response.statusCode ?? 0, text));
        resolve(null);
      });
    });
    socket.once('open', () => {
      decided();
      record('welcome');
      resolve(socket);
    });
    socket.once('close', (code) => {
      decided();
      if (code !== ABNORMAL) record(`closed with ${code}`);
      else if (!isRefused && !signal.aborted) record(CLOSED);
      resolve(null);
    });
  });
}

/** Terminates the connection without counting that as a response. */
export function leave(socket: WebSocket): void {
  socket.removeAllListeners('close');
  socket.terminate();
}

/** Resolves when the server has closed the connection, or the step has ended. */
export async function untilClosed(socket: WebSocket, signal: AbortSignal): Promise<void> {
  if (signal.aborted || socket.readyState === socket.CLOSED) return;
  await new Promise<void>((resolve) => {
    socket.once('close', () => resolve());
    signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
