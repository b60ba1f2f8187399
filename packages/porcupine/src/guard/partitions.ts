// An operation that is in no partition is never checked, so a `partition` that loses one can hide a violation.
import { Mistake, ModelError } from '../errors.ts';
import { partitionBy } from '../model.ts';
import type { Model, Partition } from '../model.ts';
import { isOptional } from '../operation.ts';
import type { Operation } from '../operation.ts';
import { isObject } from './snapshot.ts';

const ADVICE = 'Return an array of { key, operations } in which every operation occurs';

/**
 * Splits a whole history. The operations are only counted, because a model may rewrite them or split one into several.
 *
 * @throws {ModelError}
 */
export function partitionAll<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
): readonly Partition<I, O>[] {
  const mistake = (deed: string) => new ModelError(model.name, 'partition', new Mistake(deed, ADVICE));
  const partitions = partitionBy(model, operations);
  if (!arePartitions(partitions)) throw mistake('returned no array of { key, operations }');
  const kept = partitions.reduce((sum, partition) => sum + countCompleted(partition.operations), 0);
  if (kept < countCompleted(operations)) throw mistake('left out completed operations');
  return partitions;
}

function arePartitions(value: unknown): boolean {
  return (
    Array.isArray(value) &&
    value.every((part) => isObject(part) && 'operations' in part && Array.isArray(part.operations))
  );
}

function countCompleted<I, O>(operations: readonly Operation<I, O>[]): number {
  return operations.reduce((sum, operation) => (isOptional(operation) ? sum : sum + 1), 0);
}
