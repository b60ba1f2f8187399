import type { Rng } from '../rng.test.support.ts';
import type { HistoryCodec } from '../history/history.ts';
import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import { createChecker } from './checker.ts';
import type { StreamOptions, StreamResult } from './checker.ts';

/** A codec for events that carry their inputs and outputs directly. */
const codec: HistoryCodec<never, never> = {
  readInput: ({ fields }) => fields['input'] as never,
  readOutput: (_, { fields }) => fields['output'] as never,
};

/**
 * Returns a copy of the model with the codec above and, optionally, a different `partition`. All other members are
 * unchanged.
 */
export function streamed<S, I, O>(
  model: Model<S, I, O>,
  partition = model.partition,
): Model<S, I, O> & HistoryCodec<I, O> {
  return { ...model, ...codec, ...(partition === undefined ? {} : { partition }) };
}

/** Converts a history to events. An operation of unknown outcome gets its `info` event immediately, later, or never. */
export function eventsOf<I, O>(operations: readonly Operation<I, O>[], rng: Rng): object[] {
  const events = operations.flatMap(({ id, input, output, call, return: end }) => {
    const event = { process: id, f: 'x' };
    const begin = { at: call, order: 0, event: { ...event, type: 'invoke', input } };
    if (end !== Infinity) return [begin, { at: end, order: 1, event: { ...event, type: 'ok', output } }];
    if (rng.chance(0.3)) return [begin];
    return [begin, { at: call + rng.below(12), order: 1, event: { ...event, type: 'info' } }];
  });
  return events.sort((a, b) => a.at - b.at || a.order - b.order).map(({ event }) => event);
}

export function run<S, I, O>(
  model: Model<S, I, O> & HistoryCodec<I, O>,
  events: readonly object[],
  options?: StreamOptions,
): StreamResult & { readonly early: boolean } {
  const checker = createChecker(model, options);
  let early = false;
  for (const event of events) {
    checker.add(event);
    early ||= checker.status().invalid.length > 0;
  }
  const result = checker.finish();
  return { ...result, early };
}
