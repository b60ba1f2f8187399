import type { Socket } from 'node:net';

export function reset(socket: Socket): void {
  // A reset fails while the socket's shutdown is pending, and the process then never exits.
  if (socket.destroyed || socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}

/** A reset must not overtake the bytes that were sent before it. */
export function resetAfterWrites(socket: Socket): void {
  if (socket.writableLength === 0) reset(socket);
  else if (socket.writableEnded) socket.once('finish', () => reset(socket));
  else socket.write('', () => reset(socket));
}
