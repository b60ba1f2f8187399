import type { Socket } from 'node:net';

/** Adds to `ports` the local port from which the socket dials. */
export function recordDialledPort(socket: Socket, ports: Set<number>): Socket {
  // A socket that is destroyed before its `connect` event may still have been connected by the kernel.
  const remember = (): void => {
    if (socket.localPort !== undefined) ports.add(socket.localPort);
  };
  return socket.once('connectionAttempt', () => process.nextTick(remember)).once('connect', remember);
}
