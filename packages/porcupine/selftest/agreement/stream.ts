import type { HistoryCodec } from '../../src/history/history.ts';
import type { Model } from '../../src/model.ts';
import { partitionByKey } from '../../src/models/partition-by-key.ts';
import type { Operation } from '../../src/operation.ts';
import type { Verdict } from '../../src/result.ts';
import { createChecker } from '../../src/stream/checker.ts';
import type { StreamOptions } from '../../src/stream/checker.ts';
import type { CellKey } from '../../src/values/cell.ts';
import type { RandomHistory } from './clients.ts';

type Keyed = { readonly key: CellKey };

/** A codec for events that hold the inputs and outputs unchanged. */
const codec: HistoryCodec<never, never> = {
  readInput: ({ fields }) => fields['input'] as never,
  readOutput: (_input, { fields }) => fields['output'] as never,
};

/** Checks the history event by event. */
export function stream<S, I, O>(
  model: Model<S, I, O>,
  history: RandomHistory<I, O>,
  options: StreamOptions,
): { verdict: Verdict } {
  // Only the whole history shows whether a set can be split by value, so split by key alone.
  const partition = partitionByKey as unknown as NonNullable<Model<S, I, O>['partition']>;
  const checker = createChecker<S, I, O>({ ...model, ...codec, partition }, options);
  for (const event of eventsOf(history as RandomHistory<Keyed, unknown>)) checker.add(event);
  const { verdict, reason } = checker.finish();
  return { verdict: reason === 'no-success' ? 'valid' : verdict };
}

function eventsOf({ operations, failed, seed }: RandomHistory<Keyed, unknown>): object[] {
  const events = [
    ...operations.flatMap((operation) => [invoke(operation), ...completionOf(operation, seed)]),
    ...failed.flatMap((operation) => [invoke(operation), { ...complete(operation), type: 'fail' }]),
  ];
  // At equal times calls come first, as intervals are closed.
  return events.sort((a, b) => a.at - b.at || a.rank - b.rank);
}

function invoke({ id, input, call }: Operation<Keyed, unknown>) {
  return { at: call, rank: 0, process: id, f: 'any', type: 'invoke', input };
}

function complete({ id, output, return: end }: Operation<Keyed, unknown>) {
  return { at: end, rank: 1, process: id, f: 'any', type: 'ok', output };
}

/** Some unknown outcomes are reported with an `info` event after a delay. */
function completionOf(operation: Operation<Keyed, unknown>, seed: number) {
  if (operation.return !== Infinity) return [complete(operation)];
  const patience = (seed + operation.id) % 12;
  return patience > 7 ? [] : [{ ...complete(operation), at: operation.call + patience, type: 'info' }];
}
