import type { WriteOutcome } from '../history/writes.ts';
import type { LiveRun } from './nemesis.ts';

/**
 * The one wait for a write: until the system takes one that begins from now on. Otherwise `failed` if writes still failed towards
 * the end, `refused` if the system answered them, and `none` if none ended. A generator that writes seldom, or has ended, shows
 * nothing either way, so the wait also ends once no write has failed for a while.
 */
export async function awaitWrite(run: LiveRun, timeoutMs: number): Promise<WriteOutcome | 'none'> {
  const { writes, endedAt } = run.view.service;
  const since = run.now();
  const isIdle = (): boolean => run.now() - Math.max(since, endedAt.failed) > run.idleMs * 1e6;
  await run.until(() => writes.takenAt >= since || isIdle(), timeoutMs);
  if (writes.takenAt >= since) return 'taken';
  const hasTimedOut = run.now() - since >= timeoutMs * 1e6;
  if (hasTimedOut && endedAt.failed > (since + run.now()) / 2) return 'failed';
  return endedAt.refused > since ? 'refused' : 'none';
}
