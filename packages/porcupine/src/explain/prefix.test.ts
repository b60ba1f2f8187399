import { share } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';
import { isLinearizable } from '../brute-force.test.support.ts';
import { randomHistory } from '../random-history.test.support.ts';
import { Rng } from '../rng.test.support.ts';
import { check } from '../check.ts';
import { ILLEGAL } from '../model.ts';
import { kv } from '../models/register/kv.ts';
import { truncate } from './truncate.ts';

const shape = { keys: 1, processes: 4, operations: 9, values: 3, crashes: 0.15, lies: 0.3 };

describe('the longest linearizable prefix', () => {
  it('is legal in the reported order, and is no longer linearizable if extended to the next completion', () => {
    let seen = 0;
    for (let seed = 1; seed <= share(2_000); seed++) {
      const functions = ['read', 'write', 'append', 'cas'] as const;
      const operations = randomHistory(new Rng(seed), { ...shape, functions });
      const [partition] = check(operations, kv).partitions;
      if (partition?.verdict !== 'invalid') continue;
      seen += 1;
      const prefix = partition.explanation?.prefix;
      if (prefix === undefined) throw new Error(`seed ${seed} has no prefix`);
      const next = operations.find(({ id }) => id === prefix.before)!;
      expect(isLinearizable(kv, truncate(kv, operations, next.return)), `seed ${seed}`).toBe(false);
      const returned = operations.filter((operation) => operation.return < next.return);
      expect(prefix.completed, `seed ${seed}`).toBe(returned.length);
      const rest = new Map(operations.map((operation) => [operation.id, operation]));
      let state = kv.init();
      for (const id of prefix.order) {
        const { input, output, call, return: end } = rest.get(id)!;
        expect([...rest.values()].filter((other) => other.return < call)).toEqual([]);
        const after = kv.step(state, input, end < next.return ? output : undefined);
        if (after === ILLEGAL) throw new Error(`seed ${seed}: ${id} is illegal`);
        state = after;
        rest.delete(id);
      }
      expect(returned.filter(({ id }) => rest.has(id))).toEqual([]);
      expect(prefix.state).toBe(kv.describeState?.(state));
    }
    expect(seen).toBeGreaterThan(share(300));
  });
});
