import { share } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';
import { isLinearizable, linearizabilityOf } from '../brute-force.test.support.ts';
import { randomHistory } from '../random-history.test.support.ts';
import { Rng } from '../rng.test.support.ts';
import { randomOperations } from '../fast/random-operations.test.support.ts';
import type { Subject } from '../fast/random-operations.test.support.ts';
import type { Model } from '../model.ts';
import type { Value } from '../values/cell.ts';
import { kv } from '../models/register/kv.ts';
import { queue } from '../models/queue/model.ts';
import type { QueueInput, QueueOutput } from '../models/queue/operations.ts';
import { register } from '../models/register/register.ts';
import type { Operation } from '../operation.ts';
import { eventsOf, run, streamed } from './run.test.support.ts';

const queues: Subject<readonly Value[], QueueInput, QueueOutput> = {
  model: queue,
  ask: (rng, fresh) =>
    rng.chance(0.5)
      ? { f: 'dequeue', key: null }
      : { f: 'enqueue', key: null, value: rng.chance(0.3) ? 1 : fresh },
  answer: (state, input) => (input.f === 'dequeue' ? (state[0] ?? null) : null),
  lie: (input, _output, rng, fresh) => (input.f === 'dequeue' ? rng.below(fresh + 1) || null : null),
};

const cells = { processes: 4, operations: 8, keys: 1, values: 3, crashes: 0.2, lies: 0.1 };
const sources: readonly {
  name: string;
  model: Model<unknown, unknown, unknown>;
  make: (rng: Rng) => Operation<unknown, unknown>[];
}[] = [
  {
    name: 'a register',
    model: register,
    make: (rng) => randomHistory(rng, { ...cells, functions: ['read', 'write', 'cas'] }),
  },
  {
    name: 'a register without hints',
    model: { name: 'plain', init: register.init, step: register.step },
    make: (rng) => randomHistory(rng, { ...cells, functions: ['read', 'write', 'cas'], crashes: 0.4 }),
  },
  {
    name: 'two keys with everything',
    model: kv,
    make: (rng) =>
      randomHistory(rng, {
        ...cells,
        functions: ['read', 'write', 'append', 'delete', 'cas'],
        keys: 2,
        operations: 10,
      }),
  },
  {
    name: 'a register of which most outcomes are lost',
    model: register,
    make: (rng) =>
      randomHistory(rng, {
        ...cells,
        functions: ['read', 'read', 'write', 'cas', 'cas'],
        operations: 9,
        processes: 5,
        values: 3,
        crashes: 0.45,
      }),
  },
  {
    name: 'a value that grows, most outcomes lost',
    model: kv,
    make: (rng) =>
      randomHistory(rng, {
        ...cells,
        functions: ['read', 'append', 'append', 'write'],
        operations: 9,
        processes: 5,
        values: 2,
        crashes: 0.45,
        lies: 0.35,
      }),
  },
  {
    name: 'a queue',
    model: queue,
    make: (rng) =>
      randomOperations(rng, queues, { processes: 3, operations: 8, crashes: 0.15, lies: 0.1, shifts: 0.1 }),
  },
];

describe('createChecker', () => {
  describe.each(sources)('agrees with a brute-force check: $name', ({ model, make }) => {
    it.each([
      ['as it comes', {}],
      ['with little context', { context: 1 }],
      ['with searches at the end', { maxStates: 1, context: 1 }],
      ['with some searches at the end', { maxStates: 4, context: 2 }],
    ])('%s', (_, options) => {
      const tally = { valid: 0, invalid: 0, early: 0 };
      for (let seed = 1; seed <= share(300); seed++) {
        const rng = new Rng(seed);
        const operations = make(rng);
        const expected = isLinearizable(model, operations) ? 'valid' : 'invalid';
        const result = run(streamed(model), eventsOf(operations, rng), options);
        const { early } = result;
        expect(linearizabilityOf(result), `seed ${seed}`).toBe(expected);
        if (early) expect(expected).toBe('invalid');
        tally[expected] += 1;
        if (early) tally.early += 1;
      }
      expect(Math.min(tally.valid, tally.invalid)).toBeGreaterThan(share(20));
      if (!('maxStates' in options)) expect(tally.early).toBeGreaterThan(tally.invalid / 4);
    });
  });
});
