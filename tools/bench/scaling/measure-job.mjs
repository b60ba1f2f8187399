import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { withDeadline } from '@seaworthy/test-support';

import { exactCpuSeconds } from '../usage.mjs';
import { MAX_RATIO, TIMEOUT_MS } from './measure.mjs';
import { startEtcdServer, startServer } from './server.mjs';

export const MAX_HOLD_MS = 50;

/**
 * Measures a job, `{ name, size, prepare, flags?, isAtomic?, suitsEtcd? }`, on a new server for each multiple of its usual size in
 * `factors`. `prepare(server, size)` returns the function to measure. An atomic job is a single command, so there is no
 * limit on how long it may block the event loop. A job that suits etcd also runs on `etcd`, if there is one.
 */
export async function measureJob(job, factors, directory, etcd) {
  const sizes = factors.map((factor) => Math.ceil(job.size * factor));
  const place = join(directory, 'job');
  const runs = await runEach(job, sizes, place, (keys) => startServer(place, { keys }, job.flags?.(keys)));
  const etcdRuns =
    etcd &&
    job.suitsEtcd &&
    (await runEach(job, sizes, place, (keys) => startEtcdServer(etcd, place, { keys })));
  const etcdSeconds = etcdRuns ? sizes.map((size) => etcdRuns.get(size).seconds) : undefined;
  const seconds = sizes.map((size) => runs.get(size).seconds);
  const holdsMs = sizes.map((size) => runs.get(size).holdMs);
  const ratio = seconds[1] / sizes[1] / (seconds[0] / sizes[0]);
  const holds = !job.isAtomic && Math.max(...holdsMs) > MAX_HOLD_MS;
  const row = { ...job, per: sizes.join(' and ') };
  // A run with only one size merely shows that the job works, so it is not judged.
  return {
    row,
    seconds,
    etcdSeconds,
    holdsMs,
    ratio,
    grows: ratio > MAX_RATIO,
    holds: holds && runs.size > 1,
  };
}

async function runEach(job, sizes, directory, start) {
  const runs = new Map();
  for (const size of new Set(sizes))
    runs.set(
      size,
      await withDeadline(job.name, runOnce(job, size, directory, start), { timeoutMs: TIMEOUT_MS }),
    );
  return runs;
}

async function runOnce({ prepare }, size, directory, start) {
  const server = await start(size);
  const run = await prepare(server, size);
  await server.probe.untilIdle();
  const before = exactCpuSeconds(server.pid);
  const holdMs = await server.probe.longestHoldMs(run);
  const seconds = exactCpuSeconds(server.pid) - before;
  await server.stop();
  await rm(directory, { recursive: true });
  return { seconds, holdMs };
}
