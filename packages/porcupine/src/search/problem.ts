import { inCallOrder } from '../fast/sort.ts';
import { isOptional } from '../operation.ts';
import type { Operation } from '../operation.ts';
import type { Model } from '../model.ts';

/** What one search decides: whether these operations have an order that the model allows. */
export interface Problem<S, I, O> {
  readonly model: Model<S, I, O>;
  /** The operations that the order must include, sorted by their calls. */
  readonly completed: readonly Operation<I, O>[];
  /** The operations that the order may include, sorted by their calls. */
  readonly optional: readonly Operation<I, O>[];
  /** Applied to every state before the search uses it. */
  readonly collapse?: (state: S) => S;
  /** Ways in which the state may change without an operation of the problem, any number of times. */
  readonly leaps?: Leaps<S>;
}

export interface Leaps<S> {
  /**
   * Whether the result of `from` depends on the time. If it does, it matters when even a read-only operation is
   * linearized, because doing so advances the time.
   */
  readonly timed: boolean;
  /**
   * Returns the states that a leap from `state` can reach, at a point that is known to lie between `earliest` and
   * `latest`.
   */
  from(state: S, earliest: number, latest: number): Iterable<S>;
}

export function problemOf<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
): Problem<S, I, O> {
  const completed: Operation<I, O>[] = [];
  const optional: Operation<I, O>[] = [];
  for (const operation of inCallOrder(operations)) {
    if (!isOptional(operation)) completed.push(operation);
    // An optional operation that changes nothing can be assumed not to have happened.
    else if (model.hints?.readOnly?.(operation.input, undefined) !== true) optional.push(operation);
  }
  return { model, completed, optional };
}
