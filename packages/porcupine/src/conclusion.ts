import type { PartitionResult, UnknownReason, Verdict } from './result.ts';

type Results = readonly Pick<PartitionResult<unknown, unknown>, 'verdict' | 'reason'>[];

/**
 * Combines the verdicts of all partitions. A history is linearizable if and only if every partition is. However, if no
 * operation succeeded, it is linearizable whatever the system does, and `valid` would let a broken test pass.
 */
export function conclude(
  results: Results,
  hasSuccess: boolean,
): { readonly verdict: Verdict; readonly reason?: UnknownReason } {
  if (results.some(({ verdict }) => verdict === 'invalid')) return { verdict: 'invalid' };
  if (results.some(({ verdict }) => verdict === 'unknown'))
    return { verdict: 'unknown', reason: findReason(results) };
  return hasSuccess ? { verdict: 'valid' } : { verdict: 'unknown', reason: 'no-success' };
}

/**
 * Chooses a single reason to report for an unknown verdict. The partitions may give several different reasons, or none.
 */
function findReason(results: Results): UnknownReason {
  const reasons = new Set(results.map(({ reason }) => reason));
  return (['aborted', 'time', 'memory'] as const).find((reason) => reasons.has(reason)) ?? 'stopped';
}
