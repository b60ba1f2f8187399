import { Queue } from 'bullmq';
import Redis from 'ioredis';

import { redis } from '../shared/connections.mjs';
import { log, serve } from '../shared/service.mjs';

const store = new Redis(redis).on('error', log);
const queue = new Queue('orders', { connection: redis }).on('error', log);
// By default a job fails for good after one error.
const retries = { attempts: 100, backoff: 1000 };

serve({
  order: async ({ value }) => void (await queue.add('ship', { order: value }, retries)),
  read: async () => (await store.smembers('shipped')).map(Number),
});
