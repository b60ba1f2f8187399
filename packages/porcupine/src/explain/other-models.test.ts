import { share } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';
import { isLinearizable, isOrderableWithFree } from '../brute-force.test.support.ts';
import { Rng } from '../rng.test.support.ts';
import { check } from '../check.ts';
import { randomOperations } from '../fast/random-operations.test.support.ts';
import type { Subject } from '../fast/random-operations.test.support.ts';
import { mutex } from '../models/mutex/model.ts';
import type { MutexInput } from '../models/mutex/operations.ts';
import { subjects } from './subjects.test.support.ts';
import { beforeReturn } from './prefix.ts';
import { truncate } from './truncate.ts';

const shape = { processes: 4, operations: 8, crashes: 0.1, lies: 0.15, shifts: 0.1 };

/**
 * Where free operations are not abstracted from, they may take effect once at most, at any time after their call:
 * as if their outcome were unknown. Where states are few, they may act time and again, but only while they were open.
 */
function expectExplained<S, I, O>(subject: Subject<S, I, O>): void {
  const { model } = subject;
  let explained = 0;
  for (let seed = 1; seed <= share(1_500); seed++) {
    const operations = randomOperations(new Rng(seed), subject, shape);
    const invalid = check(operations, model).partitions.find(({ verdict }) => verdict === 'invalid');
    if (invalid === undefined) continue;
    const { explanation } = invalid;
    if (explanation === undefined) throw new Error(`seed ${seed} is not explained`);
    const culprit = invalid.operations.find(({ id }) => id === explanation.culprit)!;
    const beginning = truncate(model, invalid.operations, culprit.return);
    const isOrderable = (bound: ReadonlySet<number>): boolean => {
      if (model.hints?.hasFewStates === true) {
        const of = (isBound: boolean) => beginning.filter(({ id }) => bound.has(id) === isBound);
        return isOrderableWithFree(model, of(true), of(false), false);
      }
      return isLinearizable(
        model,
        beginning
          .filter(({ id, input, output }) => bound.has(id) || model.hints?.readOnly?.(input, output) !== true)
          .map((operation) =>
            bound.has(operation.id) ? operation : { ...operation, output: undefined, return: Infinity },
          ),
      );
    };
    const core = new Set(explanation.operations);
    expect(core, `seed ${seed}`).toContain(explanation.culprit);
    expect(isOrderable(core), `seed ${seed}`).toBe(false);
    expect(explanation.minimal, `seed ${seed}`).toBe(true);
    for (const id of core) {
      const left = new Set([...core].filter((other) => other !== id));
      expect(isOrderable(left), `seed ${seed} without ${id}`).toBe(true);
    }
    const prefix = explanation.prefix;
    if (prefix === undefined) throw new Error(`seed ${seed} has no prefix`);
    const end = invalid.operations.find(({ id }) => id === prefix.before)!.return;
    expect(isLinearizable(model, beforeReturn(model, invalid.operations, end)), `seed ${seed}`).toBe(true);
    expect(isLinearizable(model, truncate(model, invalid.operations, end)), `seed ${seed}`).toBe(false);
    explained += 1;
  }
  expect(explained).toBeGreaterThan(share(300));
}

describe('explanations of random histories are sound and minimal, with the longest prefix', () => {
  it('of counters', () => expectExplained(subjects.counters));
  it('of sets', () => expectExplained(subjects.sets));
  it('of queues', () => expectExplained(subjects.queues));
  it('of stacks', () => expectExplained(subjects.stacks));
  it('of locks', () => expectExplained(subjects.mutexes));
  it('of lists', () => expectExplained(subjects.lists));

  it('of a lock that two hold at once, however often it was handed on before', () => {
    const operation = (id: number, process: number, f: MutexInput['f'], call: number, end: number) => {
      const input: MutexInput = { f, key: null, owner: process };
      return { id, process, input, output: true, call, return: end };
    };
    const handed = Array.from({ length: 60 }, (_, i) => [
      operation(2 * i, i % 3, 'acquire', 10 * i - 15, 10 * i + 3),
      operation(2 * i + 1, i % 3, 'release', 10 * i + 9, 10 * i + 12),
    ]);
    const both = [operation(998, 0, 'acquire', 620, 630), operation(999, 1, 'acquire', 625, 640)];
    const [partition] = check([...handed.flat(), ...both], mutex).partitions;
    expect(partition?.explanation).toMatchObject({
      operations: [998, 999],
      minimal: true,
      kind: 'double-acquire',
    });
  });
});
