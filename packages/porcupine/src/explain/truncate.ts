import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';

/**
 * The history as it was at `time`. Operations that were called later are left out. An operation that was still open
 * gets an unknown outcome, or is left out too if it turned out to be read-only.
 */
export function truncate<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  time: number,
): Operation<I, O>[] {
  const isReadOnly = ({ input, output }: Operation<I, O>) => model.hints?.readOnly?.(input, output) === true;
  return operations
    .filter((operation) => operation.call <= time && (operation.return <= time || !isReadOnly(operation)))
    .map((operation) =>
      operation.return <= time ? operation : { ...operation, output: undefined, return: Infinity },
    );
}

/**
 * Finds the shortest invalid prefix of an invalid history. Bisection works because every prefix of a linearizable
 * history is linearizable (Herlihy and Wing 1990).
 *
 * @param isInvalid may return `false` if it cannot decide. The prefix is then longer than necessary.
 */
export function findInvalidBeginning<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  isInvalid: (beginning: readonly Operation<I, O>[]) => boolean,
): { beginning: readonly Operation<I, O>[]; culprit: Operation<I, O> } {
  const returning = operations.filter((operation) => operation.return !== Infinity);
  returning.sort((a, b) => a.return - b.return);
  let low = 0;
  let high = returning.length - 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isInvalid(truncate(model, operations, returning[middle]!.return))) high = middle;
    else low = middle + 1;
  }
  const culprit = returning[high]!;
  return { beginning: truncate(model, operations, culprit.return), culprit };
}
