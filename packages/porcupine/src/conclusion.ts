import type { PartitionResult, UnknownReason, Verdict } from './result.ts';

type Results = readonly Pick<PartitionResult<unknown, unknown>, 'verdict' | 'reason'>[];

/** Combines the verdicts of all partitions. A history is valid if and only if every partition is. */
export function conclude(results: Results): Verdict {
  if (results.some(({ verdict }) => verdict === 'invalid')) return 'invalid';
  return results.some(({ verdict }) => verdict === 'unknown') ? 'unknown' : 'valid';
}

/**
 * Chooses a single reason to report for an unknown verdict. The partitions may give several different reasons, or none.
 */
export function findReason(results: Results): UnknownReason {
  const reasons = new Set(results.map(({ reason }) => reason));
  return (['aborted', 'time', 'memory'] as const).find((reason) => reasons.has(reason)) ?? 'stopped';
}
