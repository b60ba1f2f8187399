import { isOfKeys, type OperationEvent } from './event.ts';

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
