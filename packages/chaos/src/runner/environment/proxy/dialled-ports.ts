import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';

const CHANNEL = 'net.client.socket';

/** Adds to `ports` each local port from which this process dials, until the returned function is called. */
export function recordDialledPorts(ports: Set<number>): () => void {
  const onSocket = (message: unknown): void => {
    const { socket } = message as { readonly socket: Socket };
    // A socket that is destroyed before its `connect` event may still have been connected by the kernel.
    const remember = (): void => {
      if (socket.localPort !== undefined) ports.add(socket.localPort);
    };
    socket.once('connectionAttempt', () => process.nextTick(remember));
    socket.once('connect', remember);
  };
  subscribe(CHANNEL, onSocket);
  return () => void unsubscribe(CHANNEL, onSocket);
}
