// Without these timeouts, a client waits for many minutes on a connection whose server has lost power or moved.
import { Socket } from 'node:net';

/** Options of ioredis. The timeout is longer than the blocking commands of BullMQ. */
export const redis = { host: 'redis', keepAlive: 5000, socketTimeout: 15_000 };

function stream() {
  const socket = new Socket();
  return socket.setTimeout(10_000, () => socket.destroy(new Error('The connection was silent for 10 s.')));
}

/** Options of pg. They use a socket timeout, because pg's own `query_timeout` leaves the connection open. */
export const postgres = { host: 'postgres', user: 'postgres', stream };
