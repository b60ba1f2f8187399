import type { Operation } from '../operation.ts';

export interface StepOrder<T> {
  /** The ids of the operations, one step after another. */
  readonly order: number[];
  /**
   * Set if `order` violates real time. It holds an operation, and an operation of a later step that returned before the
   * first operation was called.
   */
  readonly overtaking: readonly [T, T] | undefined;
}

/**
 * Orders operations step by step. All operations of one step come before those of the next step. Each step must already
 * list its operations in the order of their calls.
 */
export function orderSteps<T extends Operation<unknown, unknown>>(
  steps: Iterable<readonly T[]>,
): StepOrder<T> {
  const order: number[] = [];
  let latest: T | undefined;
  for (const step of steps) {
    const before = latest;
    for (const operation of step) {
      if (before !== undefined && operation.return < before.call) {
        return { order, overtaking: [before, operation] };
      }
      if (latest === undefined || operation.call > latest.call) latest = operation;
      order.push(operation.id);
    }
  }
  return { order, overtaking: undefined };
}
