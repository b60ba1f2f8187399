import type { PartitionKey } from '../../model.ts';
import type { Operation } from '../../operation.ts';

type Timed = Operation<unknown, unknown>;

/** Names an operation in a sentence, such as `process 3's push of 7 (index 12–15)`. */
export function nameOperation({ process, call, return: end }: Timed, noun: string): string {
  const interval = end === Infinity ? `${call}, outcome unknown` : `${call}–${end}`;
  return `process ${process}'s ${noun} (index ${interval})`;
}

/** The process and the call of each operation that {@link nameOperation} has named in a sentence. */
export function namedIn(sentence: string): Pick<Timed, 'process' | 'call'>[] {
  return [...sentence.matchAll(/process (\S+)'s .*?\(index ([^\s–,]+)/g)].map(([, process, call]) => ({
    process: Number(process),
    call: Number(call),
  }));
}

/**
 * The kind of a violation in which `witness` missed an update. If a later operation `shows` that the update is still
 * there, nothing was lost.
 */
export function lostOrStale<T extends Timed>(
  lost: string,
  witness: T,
  operations: readonly T[],
  shows: (later: T) => boolean,
): string {
  return operations.some((later) => isBefore(witness, later) && shows(later)) ? 'stale-read' : lost;
}

export function onKey(key: PartitionKey): string {
  return key === null ? '' : ` on key ${key}`;
}

/** Whether `one` returned before `other` was called. */
export function isBefore(one: Timed, other: Timed): boolean {
  return one.return < other.call;
}

/** Whether `operation` may have taken effect before `other`. */
export function mayPrecede(operation: Timed, other: Timed): boolean {
  return operation.call <= other.return && operation !== other;
}
