import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import { problemOf } from '../search/problem.ts';
import type { Explanation } from './explanation.ts';
import type { Ordered } from './order.ts';
import { tryOrder } from './trial.ts';
import type { TrialLimits } from './trial.ts';
import { truncate } from './truncate.ts';

/** The maximum number of operations of one violation for which alternatives are computed. */
const MOST = 12;
/** The step limit of one search. */
const STEPS = 2_000_000;

/** An order that becomes legal if the outcome of one operation is treated as unknown. */
export interface Alternative<I, O> extends Ordered<I, O> {
  /** The id of that operation. */
  readonly without: number;
}

/**
 * For each of the last `MOST` operations of an explanation, searches for an order that would be legal if that
 * operation's outcome were unknown. The orders cover the history up to the return of the culprit.
 */
export function findAlternatives<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  explanation: Explanation,
  limits: TrialLimits,
): Alternative<I, O>[] {
  const culprit = operations.find(({ id }) => id === explanation.culprit);
  if (culprit === undefined) return [];
  const beginning = truncate(model, operations, culprit.return);
  return explanation.operations.slice(-MOST).flatMap((without) => {
    const rest = beginning.map((operation) =>
      operation.id === without ? { ...operation, output: undefined, return: Infinity } : operation,
    );
    const { verdict, order } = tryOrder(problemOf(model, rest), STEPS, limits);
    return verdict === 'valid' ? [{ without, operations: rest, order }] : [];
  });
}
