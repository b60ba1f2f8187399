import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import type { PartitionResult } from '../result.ts';
import { decide } from './decide.ts';
import { beforeReturn } from './prefix.ts';
import type { TrialLimits } from './trial.ts';

/** A list of operations, and a legal order that includes all completed operations in the list. */
export interface Ordered<I, O> {
  readonly operations: readonly Operation<I, O>[];
  /** The ids of the operations, in the order in which they take effect. */
  readonly order: readonly number[];
}

/** The step limit of one search. */
const STEPS = 20_000_000;

/**
 * A legal order for a valid partition, or for the longest linearizable prefix of an invalid partition. If the method
 * that checked the partition produced no order, this function searches for an order.
 */
export function findOrder<S, I, O>(
  model: Model<S, I, O>,
  { verdict, operations, linearization, explanation }: PartitionResult<I, O>,
  limits: TrialLimits,
): Ordered<I, O> | undefined {
  if (linearization !== undefined) return { operations, order: linearization };
  if (verdict === 'valid') {
    const { verdict: found, order } = decide(model, operations, STEPS, limits);
    return found === 'valid' ? { operations, order } : undefined;
  }
  const prefix = explanation?.prefix;
  const end = operations.find(({ id }) => id === prefix?.before);
  if (prefix === undefined || end === undefined) return undefined;
  return { operations: beforeReturn(model, operations, end.return), order: prefix.order };
}
