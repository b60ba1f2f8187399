import type { CheckerViolation } from '../checkers/checker.ts';
import type { HistoryEvent } from '../history/event.ts';

/**
 * When the earliest violation happened, in seconds since the start of the run: at the answer to the operation that dates
 * it, or else at the last answer to its operations. Final reads only reveal what went wrong earlier, so they count only
 * if there is no other operation. Undefined if no violation names operations.
 */
export function findFirstViolation(
  history: Iterable<HistoryEvent>,
  violations: readonly CheckerViolation[],
): number | undefined {
  const named = new Set(violations.flatMap(({ operations = [] }) => operations));
  if (named.size === 0) return undefined;
  const times = new Map<number, number>();
  const finals = new Set<number>();
  const open = new Map<number, number>();
  for (const event of history) {
    if (event.process === 'nemesis') continue;
    const { process, type, index, time, final, comparison } = event;
    if (type === 'invoke') open.set(process, index);
    const invocation = open.get(process) ?? -1;
    // An `info` tells nothing that the invocation did not.
    if (type === 'info' || !named.has(invocation)) continue;
    times.set(invocation, time);
    if (final === true || comparison !== undefined) finals.add(invocation);
  }
  const first = violations
    .map(({ operations = [], at }) => {
      const earlier = at === undefined ? operations.filter((index) => !finals.has(index)) : [at];
      return (earlier.length > 0 ? earlier : operations).reduce(
        (last, index) => Math.max(last, times.get(index) ?? -1),
        -1,
      );
    })
    .reduce((earliest, time) => (time < 0 ? earliest : Math.min(earliest, time)), Infinity);
  return first === Infinity ? undefined : Math.round(first / 1e6) / 1e3;
}
