import { connect, type Socket } from 'node:net';

import type { KindContext } from '../kind.ts';
import { CLOSED } from './http-call.ts';
import { labelOfFirstResponse } from './response-label.ts';

const KEPT_BYTES = 2_000;
/** The client closed the connection before the server sent anything or closed it. */
const NOTHING = 'no response';

/**
 * Opens a TCP connection and passes it to `speak`. The response is counted when the connection closes, which happens at
 * the latest when the step ends.
 */
export async function rawCall(
  { signal, tally }: KindContext,
  port: number,
  speak: (socket: Socket) => void | Promise<void>,
): Promise<void> {
  const since = performance.now();
  const socket = connect({ port, host: '127.0.0.1' });
  let received = '';
  let isClosed = false;
  const leave = (): void => void socket.destroy();
  socket.on('data', (piece) => {
    if (received.length < KEPT_BYTES) received += piece.toString('latin1');
  });
  socket.once('end', () => (isClosed = true));
  socket.on('error', () => (isClosed = true));
  socket.once('connect', () => void speak(socket));
  signal.addEventListener('abort', leave, { once: true });
  await new Promise<void>((resolve) => socket.once('close', () => resolve()));
  signal.removeEventListener('abort', leave);
  tally.received(labelOfFirstResponse(received) ?? (isClosed ? CLOSED : NOTHING), performance.now() - since);
}
