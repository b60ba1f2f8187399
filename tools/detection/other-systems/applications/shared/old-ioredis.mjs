import Redis from 'ioredis';

import { redis } from './connections.mjs';
import { log } from './service.mjs';

/** Creates a client with a socket timeout, for which ioredis has no option before 5.4. */
export function connect(options) {
  const client = new Redis({ ...redis, ...options }).on('error', log);
  return client.on('connect', () => {
    const { stream } = client;
    // Use a separate timer, because each write would restart the socket's own timeout.
    const timer = setTimeout(
      () => stream.destroy(new Error('The connection was silent.')),
      redis.socketTimeout,
    );
    stream.on('data', () => timer.refresh()).on('close', () => clearTimeout(timer));
  });
}
