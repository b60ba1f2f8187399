import { setTimeout as delay } from 'node:timers/promises';

import { Worker } from 'bullmq';

import { db, log, redis } from './connections.mjs';

/** Simulates a call to a mail service. */
const sendReceipt = () => delay(200);

/** @param {{ data: { order: number } }} job */
async function charge(job) {
  const id = crypto.randomUUID();
  await db.query('INSERT INTO charges VALUES ($1, $2) ON CONFLICT DO NOTHING', [id, job.data.order]);
  await sendReceipt();
}

const stalls = { lockDuration: 4000, stalledInterval: 2000, maxStalledCount: 1000 };
const worker = new Worker('orders', charge, { connection: redis, concurrency: 20, ...stalls }).on(
  'error',
  log,
);

process.on('SIGTERM', () => worker.close().finally(() => process.exit()));
