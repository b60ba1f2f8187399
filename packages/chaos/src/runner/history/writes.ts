import { isOfKeys, type OperationEvent } from './event.ts';

export const DEFAULT_READS: readonly string[] = ['read', 'get'];

/** How a write ended. `refused`: the system answered and changed nothing, as with a compare-and-set that did not match. */
export type WriteOutcome = 'taken' | 'refused' | 'failed';

/** Whether an operation is a transaction that only reads. */
export function isReadOnlyTransaction({
  f,
  value,
}: {
  readonly f: string;
  readonly value?: unknown;
}): boolean {
  return f === 'txn' && Array.isArray(value) && value.every((step) => Array.isArray(step) && step[0] === 'r');
}

/** Whether an invocation asks for a change. `reads`: the workload's functions that change nothing. */
export function isWrite(invocation: OperationEvent, reads: readonly string[]): boolean {
  if (isOfKeys(invocation)) return ['txn', 'move', 'lock'].includes(invocation.request?.do ?? '');
  return !reads.includes(invocation.f) && !isReadOnlyTransaction(invocation);
}

/** Whether an invocation only polls a watch, which succeeds even if the cluster does not work. */
export function isPoll({ request }: OperationEvent): boolean {
  return request?.do === 'watch';
}

/** The results that mean that a write changed nothing, for a history that does not declare them. */
export const USUAL_REFUSALS = { cas: false, acquire: false, dequeue: null } as const;
