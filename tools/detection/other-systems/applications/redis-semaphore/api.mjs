import Redis from 'ioredis';
import { Mutex } from 'redis-semaphore';

import { redis } from '../shared/connections.mjs';
import { callOutside, log, serve } from '../shared/service.mjs';

// The mutex does not catch the error of a refresh, which would end the process.
const store = new Redis({ ...redis, maxRetriesPerRequest: null }).on('error', log);

// A holder may learn too late that its lock has expired, so Redis checks the lock as it writes.
store.defineCommand('setIfHeld', {
  numberOfKeys: 2,
  lua: "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('SET', KEYS[2], ARGV[2])",
});

// By default a replica that crashed blocks its documents for 10 s, far longer than a request may take, and a lost lock ends the
// process. A short lock is refreshed often, so that a slow refresh does not lose it.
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
