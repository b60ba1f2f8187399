import { explainQueue } from './reasons.ts';
import { uniqueQueue } from './fast.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { HistoryCodec } from '../../history/history.ts';
import { ILLEGAL } from '../../model.ts';
import type { Model } from '../../model.ts';
import type { Value } from '../../values/cell.ts';
import { readFound, readFunction, readKey, readList, readValue } from '../codec.ts';
import { expandDrains } from './drain.ts';
import { effectOf } from '../effect.ts';
import { hashValue } from '../hash.ts';
import { partitionByKey } from '../partition-by-key.ts';
import { describeValue, describeValues } from '../../values/words.ts';
import type { QueueInput, QueueOutput } from './operations.ts';

/** The elements of the queue, and the most recent step of each drain that is in progress. */
type QueueState = readonly Value[] & { readonly drains?: ReadonlyMap<number, number> };

/**
 * A first-in, first-out queue with `enqueue` and `dequeue`, which returns `null` if the queue is empty. A history may
 * also contain `drain`, which dequeues until the queue is empty and returns all the elements.
 */
export const queue: Model<readonly Value[], QueueInput, QueueOutput> & HistoryCodec<QueueInput, QueueOutput> =
  {
    name: 'queue',
    init: () => [],
    step(state: QueueState, input, output) {
      const { drains } = state;
      if (input.f === 'enqueue') return withDrains([...state, input.value], drains);
      if (output !== undefined && output !== (state[0] ?? null)) return ILLEGAL;
      const { drain } = input;
      if (drain !== undefined && (drains?.get(drain.of) ?? -1) >= drain.step) return ILLEGAL;
      if (state.length === 0) return state;
      const after = drain === undefined ? drains : new Map(drains).set(drain.of, drain.step);
      return withDrains(state.slice(1), after);
    },
    equal: (a: QueueState, b: QueueState) =>
      a.length === b.length && a.every((value, i) => value === b[i]) && areSame(a.drains, b.drains),
    hash: (state) => state.reduce<number>((hash, value) => (Math.imul(hash, 31) + hashValue(value)) | 0, 0),
    partition: partitionByKey,
    describe(input, output) {
      if (input.f === 'enqueue') return `enqueue ${describeValue(input.value)}`;
      if (output === undefined) return 'dequeue -> unknown';
      return `dequeue -> ${output === null ? 'empty' : describeValue(output)}`;
    },
    describeState: (state) => describeValues(state, '[', ']'),
    hints: {
      readOnly: (input, output) => input.f === 'dequeue' && output === null,
      effect(input, output) {
        if (input.f === 'enqueue') return effectOf('', input.value);
        return input.drain === undefined ? effectOf(output) : undefined;
      },
    },
    fastPaths: [uniqueQueue],
    explain: explainQueue,
    readInput(invocation: HistoryEvent): QueueInput {
      const functions = { enqueue: 'enqueue', dequeue: 'dequeue', drain: 'drain' } as const;
      const f = readFunction<QueueInput['f'] | 'drain'>(functions, invocation);
      const key = readKey(invocation);
      if (f === 'drain') return { f: 'dequeue', key, drain: { of: invocation.index, step: -1 } };
      return f === 'dequeue' ? { f, key } : { f, key, value: readValue(invocation) };
    },
    readOutput(input, completion) {
      if (input.f === 'enqueue') return null;
      // This form is used only until the drain is split into dequeues.
      return input.drain === undefined
        ? readFound(completion)
        : (readList(completion) as unknown as QueueOutput);
    },
    separatesKeys: true,
    expand: expandDrains,
  };

function withDrains(values: Value[], drains: QueueState['drains']): QueueState {
  return drains === undefined ? values : Object.assign(values, { drains });
}

function areSame(a: QueueState['drains'], b: QueueState['drains']): boolean {
  if (a === b) return true;
  return (
    a !== undefined &&
    b !== undefined &&
    a.size === b.size &&
    [...a].every(([of, step]) => b.get(of) === step)
  );
}
