import { isSeaworthyError, type Client } from '@seaworthy/client';

import { attempt } from '../features/host.ts';
import type { OrphanCheck } from './orphan-check.ts';
import { judgeFailure, type SlowClient } from './slow-client.ts';

const LOCK = 'contended';
/** Longer than a generated run, so that no expiry hides a key that a client has left behind. */
const TTL_MS = 300_000;

/** The names of the waits in the lock's queue, starting with the holder. */
export async function readQueue(client: Client): Promise<string[]> {
  const entries = [];
  for await (const entry of client.list({ prefix: `${LOCK}/` })) entries.push(entry);
  return entries.sort((a, b) => a.createRevision - b.createRevision).map(({ text }) => text);
}

/** The client's waiters take and release one lock until the plan's end. Some give up, by a timeout or a signal. */
export async function contend(slow: SlowClient, check: OrphanCheck): Promise<void> {
  const { name, host, settings, run } = slow;
  let waits = 0;
  const waiters = Array.from({ length: settings.waiters }, async () => {
    while (host.nowMs < run.plan.durationMs) {
      const wait = `wait ${++waits} of ${name}`;
      check.note(wait, 'waits');
      await takeTurn(slow, check, wait);
      check.note(wait, 'ended');
      run.note(`${wait} ends`);
      await host.wait(1 + host.random.below(4_000));
    }
  });
  await Promise.all(waiters);
}

async function takeTurn(slow: SlowClient, check: OrphanCheck, wait: string): Promise<void> {
  const { client, host, run } = slow;
  const { random, nowMs: beganMs } = host;
  const limit = random.pick(['none', 'timeout', 'signal']);
  const leftMs = run.plan.durationMs - beganMs;
  const patienceMs =
    limit === 'none' ? leftMs : Math.min(leftMs, 1 + random.below(random.pick([2_000, 30_000])));
  const options = { value: wait, ttlMs: TTL_MS };
  const lock = await attempt(
    limit === 'timeout'
      ? client.lock(LOCK, { ...options, timeoutMs: Math.ceil(patienceMs) })
      : host.within(patienceMs, (signal) => client.lock(LOCK, { ...options, signal })),
  );
  if (isSeaworthyError(lock)) {
    if (host.nowMs < beganMs + patienceMs) judgeFailure(slow, wait, beganMs, lock);
    else run.exercised.abandonedWaits++;
    return;
  }
  check.note(wait, 'holds');
  run.note(`${wait} has the lock`);
  run.exercised.operations++;
  await host.wait(random.below(500));
  await lock.release();
}
