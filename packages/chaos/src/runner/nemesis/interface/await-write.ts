import type { WriteOutcome } from '../../history/writes.ts';
import type { FaultContext } from './fault.ts';
import type { LiveRun } from './nemesis.ts';
import { idsOf } from './nodes.ts';

/**
 * Waits until the system accepts a write that begins after this call. If none is accepted, the result says why:
 * `failed` if writes were still failing towards the end, `refused` if the system answered them, and `none` if no write
 * completed. A generator that writes seldom, or has ended, proves nothing either way, so the wait also ends once no
 * write has failed for a while.
 */
export async function awaitWrite(run: LiveRun, timeoutMs: number): Promise<WriteOutcome | 'none'> {
  const { writes, endedAt } = run.view.service;
  const since = run.now();
  const isIdle = (): boolean =>
    run.view.stalls.runningMs(Math.max(since, endedAt.failed), run.now()) > run.idleMs;
  await run.until(() => writes.takenAt >= since || isIdle(), timeoutMs, 'a write to succeed');
  if (writes.takenAt >= since) return 'taken';
  const hasTimedOut = run.now() - since >= timeoutMs * 1e6;
  if (hasTimedOut && endedAt.failed > (since + run.now()) / 2) return 'failed';
  return endedAt.refused > since ? 'refused' : 'none';
}

/**
 * Whether, within `timeoutMs`, a write is accepted through every node that accepted writes at first. Only a paced plan
 * may treat this as a recovery: in a system whose data is only in memory, a restarted node may forward writes while it
 * is still copying the data.
 */
export async function awaitService(
  { run, environment }: Pick<FaultContext, 'run' | 'environment'>,
  timeoutMs: number,
): Promise<boolean> {
  if (run === undefined) return false;
  const writers = run.view.writers().filter((node) => idsOf(environment).includes(node));
  const streaks = [...run.view.service.subjects(writers, []).values()];
  const since = run.now();
  return await run.until(
    () => streaks.every(({ takenAt }) => takenAt >= since),
    timeoutMs,
    'writes through all nodes',
  );
}
