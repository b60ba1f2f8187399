import Redis from 'ioredis';

import { redis } from './connections.mjs';
import { log } from './service.mjs';

/** A client with the timeout of the socket, for which ioredis has no option before 5.4. */
export function connect(options) {
  const client = new Redis({ ...redis, ...options }).on('error', log);
  return client.on('connect', () => {
    const { stream } = client;
    // The socket's own timeout would begin anew with each write.
    const timer = setTimeout(
      () => stream.destroy(new Error('The connection was silent.')),
      redis.socketTimeout,
    );
    stream.on('data', () => timer.refresh()).on('close', () => clearTimeout(timer));
  });
}
