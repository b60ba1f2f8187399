import { isOfKeys, type OperationEvent } from './event.ts';
import type { Json } from './operation.ts';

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

/**
 * Tells the writes that the system took from those that it refused. Where the workload does not declare a function's refusal, it is
 * `false` once the function has answered `true`, and `null` once it has answered a call without argument with a value.
 */
export class Refusals {
  readonly #byFunction: Map<string, Json>;

  constructor(declared: Readonly<Record<string, Json>>) {
    this.#byFunction = new Map(Object.entries(declared));
  }

  outcomeOf(invocation: OperationEvent, { f, value, answer }: OperationEvent): 'taken' | 'refused' {
    if (answer?.did === 'txn') return answer.succeeded ? 'taken' : 'refused';
    if (this.#byFunction.has(f)) return value === this.#byFunction.get(f) ? 'refused' : 'taken';
    if (value === true) this.#byFunction.set(f, false);
    else if (invocation.value === null && value !== null && value !== false) this.#byFunction.set(f, null);
    return 'taken';
  }
}
