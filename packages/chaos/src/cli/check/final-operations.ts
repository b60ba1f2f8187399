// The runner's checkers judge each key by one final operation. Other tools mark several, or none.
import type { Json } from '../../runner/history/operation.ts';
import type { ForeignOperation } from './foreign-operations.ts';

export type JudgedOperation = ForeignOperation & { readonly final?: true };

const WRITES = ['add', 'append', 'enqueue'];

/** Takes the operations on one key of a set, log or counter, and marks the read that shows the final state. */
export function withFinalRead(
  operations: readonly ForeignOperation[],
  readsDuringWrites: boolean,
): readonly JudgedOperation[] {
  const read = findFinalRead(operations, readsDuringWrites);
  if (read === undefined) return operations;
  return operations.map((operation) => {
    if (operation === read) return { ...read, final: true };
    // The final read may miss elements that were acknowledged or seen while it was in progress.
    const isOverlapping = operation.end >= read.start && operation.end <= read.end;
    return isOverlapping ? { ...operation, end: read.end } : operation;
  });
}

/** Counts the acknowledged writes of a key that its final read is not required to show. */
export function countUnread(operations: readonly JudgedOperation[]): number {
  const start = operations.find(({ final }) => final)?.start ?? Infinity;
  return operations.filter((operation) => isAcknowledged(operation) && operation.end >= start).length;
}

/**
 * Takes the operations on one queue and splits its drains into dequeues. If the history shows that no acknowledged
 * element is left, it also adds a final dequeue that finds the queue empty.
 */
export function withFinalDequeue(operations: readonly ForeignOperation[]): readonly JudgedOperation[] {
  const enqueues = operations.filter(({ f }) => f === 'enqueue');
  const expanded = operations.flatMap((operation): ForeignOperation[] => {
    if (operation.f !== 'drain') return [operation];
    // A drain of unknown outcome may have taken every element.
    const results =
      operation.type === 'info' ? enqueues.map(() => null) : ((operation.result ?? []) as Json[]);
    return results.map((result) => ({ ...operation, f: 'dequeue', result }));
  });
  const quietFrom = lastAcknowledgement(operations);
  const taken = new Set(expanded.filter(({ f }) => f === 'dequeue').map(({ result }) => result));
  const isAllTaken = enqueues.every(({ type, value }) => type !== 'ok' || taken.has(value));
  const empty = operations.findLast(
    ({ f, type, result, start }) =>
      type === 'ok' && start > quietFrom && (f === 'drain' || (f === 'dequeue' && result === null)),
  );
  const witness = empty ?? (isAllTaken ? operations.at(-1) : undefined);
  if (witness === undefined) return expanded;
  // Other consumers may still have been taking elements, so the queue is judged after all of them.
  const last = {
    f: 'dequeue',
    type: 'ok',
    value: null,
    result: null,
    start: Infinity,
    end: Infinity,
  } as const;
  return [...expanded, { ...witness, ...last, final: true }];
}

function findFinalRead(
  operations: readonly ForeignOperation[],
  readsDuringWrites: boolean,
): ForeignOperation | undefined {
  const reads = operations.filter(({ f }) => f === 'read');
  const marked = reads.filter(({ isMarked }) => isMarked);
  if (marked.length > 0) return findWorst(marked, operations);
  const last = reads.findLast(({ type }) => type === 'ok');
  if (last === undefined || last.start > lastAcknowledgement(operations)) return last;
  // An earlier read cannot stand in for final reads that failed.
  return readsDuringWrites && last === reads.at(-1) ? last : undefined;
}

/**
 * Returns the final read that shows the fewest acknowledged writes. Each process may have read from a different node,
 * and may have repeated its read until that node caught up, so only the last read of each process counts.
 */
function findWorst(
  marked: readonly ForeignOperation[],
  operations: readonly ForeignOperation[],
): ForeignOperation | undefined {
  const acknowledged = new Set(operations.filter(isAcknowledged).map(({ value }) => value));
  const shown = ({ result }: ForeignOperation): number =>
    typeof result === 'number'
      ? result
      : new Set((result as Json[]).filter((one) => acknowledged.has(one))).size;
  const lastByProcess = new Map(
    marked.filter(({ type }) => type === 'ok').map((read) => [read.process, read]),
  );
  return [...lastByProcess.values()].sort((a, b) => shown(a) - shown(b) || b.start - a.start)[0];
}

function lastAcknowledgement(operations: readonly ForeignOperation[]): number {
  return operations.filter(isAcknowledged).reduce((last, { end }) => Math.max(last, end), -Infinity);
}

function isAcknowledged({ f, type }: ForeignOperation): boolean {
  return type === 'ok' && WRITES.includes(f);
}
