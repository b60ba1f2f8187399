import { Worker } from 'bullmq';
import Redis from 'ioredis';

import { redis } from '../shared/connections.mjs';
import { callOutside, log, onShutdown } from '../shared/service.mjs';

const store = new Redis(redis).on('error', log);

async function ship({ data }) {
  await callOutside(10);
  await store.sadd('shipped', data.order);
}

// By default a job fails for good once its worker has crashed twice.
const options = { connection: redis, concurrency: 10, maxStalledCount: 100 };
const worker = new Worker('orders', ship, options).on('error', log);
onShutdown(() => worker.close());
