import Redis from 'ioredis';
import { Mutex } from 'redis-semaphore';

import { redis } from '../shared/connections.mjs';
import { callOutside, log, serve } from '../shared/service.mjs';

// Retry without limit, because the mutex does not catch the error of a failed refresh, which would end the process.
const store = new Redis({ ...redis, maxRetriesPerRequest: null }).on('error', log);

// The holder of a lock may learn too late that the lock has expired, so Redis checks the lock as part of the write.
store.defineCommand('setIfHeld', {
  numberOfKeys: 2,
  lua: "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('SET', KEYS[2], ARGV[2])",
});

// By default, a crashed replica blocks its documents for 10 s, which is far longer than a request may take, and losing
// a lock ends the process. The shorter lock is refreshed often, so that one slow refresh does not let it expire.
const options = { lockTimeout: 1000, refreshInterval: 100, onLockLost: log };

const read = async ({ key }) => JSON.parse(await store.get(key)) ?? [];

async function add({ key, value }) {
  const mutex = new Mutex(store, key, options);
  await mutex.acquire();
  try {
    const document = JSON.stringify([...(await read({ key })), value]);
    await callOutside(300);
    if (!(await store.setIfHeld(`mutex:${key}`, key, mutex.identifier, document)))
      throw new Error(`The lock of ${key} was lost.`);
  } finally {
    await mutex.release();
  }
}

serve({ add, read });
