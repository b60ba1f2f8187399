import { explainCounter } from './reasons.ts';
import { uniformCounter } from './fast.ts';
import { problem, show } from '../../history/event.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { HistoryCodec } from '../../history/history.ts';
import { ILLEGAL } from '../../model.ts';
import type { Model } from '../../model.ts';
import { effectOf } from '../effect.ts';
import { readFunction, readKey } from '../codec.ts';
import { partitionByKey } from '../partition-by-key.ts';
import type { CounterInput, CounterOutput } from './operations.ts';

/**
 * Counters that start at 0 and support `add` and `read`. The amount of an `add` is an integer, which may be negative.
 */
export const counter: Model<number, CounterInput, CounterOutput> & HistoryCodec<CounterInput, CounterOutput> =
  {
    name: 'counter',
    init: () => 0,
    step(state, input, output) {
      if (input.f === 'add') return state + input.value;
      return output === undefined || output === state ? state : ILLEGAL;
    },
    partition: partitionByKey,
    describe(input, output) {
      if (input.f === 'add') return `add ${input.value}`;
      return `read -> ${output ?? 'unknown'}`;
    },
    describeState: String,
    hints: {
      readOnly: (input) => input.f === 'read' || input.value === 0,
      effect: (input) => (input.f === 'add' ? effectOf(input.value) : undefined),
    },
    fastPaths: [uniformCounter],
    explain: explainCounter,
    readInput,
    separatesKeys: true,
    readOutput(input, completion) {
      if (input.f === 'add') return null;
      const { value } = completion.fields;
      // A store has no key for a counter until something is added to it.
      if (value === null) return 0;
      if (Number.isSafeInteger(value)) return value as number;
      throw problem(completion, 'INVALID_VALUE', 'the "value" read: a whole number or null', show(value));
    },
  };

const FUNCTIONS = {
  add: 'add',
  increment: 'increment',
  inc: 'increment',
  decrement: 'decrement',
  dec: 'decrement',
  read: 'read',
  get: 'read',
} as const;

function readInput(invocation: HistoryEvent): CounterInput {
  const f = readFunction<(typeof FUNCTIONS)[keyof typeof FUNCTIONS]>(FUNCTIONS, invocation);
  const key = readKey(invocation);
  switch (f) {
    case 'read':
      return { f, key };
    case 'add':
      return { f, key, value: readAmount(invocation, undefined) };
    case 'increment':
      return { f: 'add', key, value: readAmount(invocation, 1) };
    case 'decrement':
      return { f: 'add', key, value: -readAmount(invocation, 1) };
  }
}

function readAmount(invocation: HistoryEvent, otherwise: number | undefined): number {
  const { value = otherwise } = invocation.fields;
  const amount = value ?? otherwise;
  if (Number.isSafeInteger(amount)) return amount as number;
  throw problem(
    invocation,
    'INVALID_VALUE',
    `"value" of a ${invocation.f} to be a whole number`,
    show(value),
  );
}
