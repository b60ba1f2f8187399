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
 * Checks explanations by brute force. These models have no abstraction, so a free operation takes effect at most once,
 * at any time after its call, as if its outcome were unknown. In a model with few states it may take effect several
 * times, but only while it was open.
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

describe('the explanation of an invalid history', () => {
  it('is sound and minimal for a counter', () => expectExplained(subjects.counters));
  it('is sound and minimal for a set', () => expectExplained(subjects.sets));
  it('is sound and minimal for a queue', () => expectExplained(subjects.queues));
  it('is sound and minimal for a stack', () => expectExplained(subjects.stacks));
  it('is sound and minimal for a lock', () => expectExplained(subjects.mutexes));
  it('is sound and minimal for a list', () => expectExplained(subjects.lists));

  it('names only the two conflicting acquires, however often the lock changed hands before', () => {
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
