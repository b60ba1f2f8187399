import assert from 'node:assert/strict';

import { share } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';
import { isLinearizable } from '../../brute-force.test.support.ts';
import { Rng } from '../../rng.test.support.ts';
import { check } from '../../check.ts';
import { randomOperations } from '../../fast/random-operations.test.support.ts';
import type { Shape, Subject } from '../../fast/random-operations.test.support.ts';
import type { Model } from '../../model.ts';
import { subjects } from '../subjects.test.support.ts';

const shape: Shape = { processes: 4, operations: 8, crashes: 0.1, lies: 0.15, shifts: 0.1 };
describe('a model names a reason for most invalid histories, and never for a valid one', () => {
  it('with a counter', () => expectProofs(subjects.counters, 0.8));
  it('with a set', () => expectProofs(subjects.sets, 0.6));
  it('with a queue', () => expectProofs(subjects.queues, 0.7));
  it('with a stack', () => expectProofs(subjects.stacks, 0.6));
  it('with a lock', () => expectProofs(subjects.mutexes, 0.6));
  it('with a list', () => expectProofs(subjects.lists, 0.9));
});

/**
 * Expects that the model finds no reason for a violation in a linearizable history, whichever operation is taken as the
 * culprit. Also expects that it finds a reason in more than the share `leastNamed` of the invalid histories.
 */
function expectProofs<S, I, O>(subject: Subject<S, I, O>, leastNamed: number): void {
  const { model } = subject;
  let [valid, invalid, named] = [0, 0, 0];
  for (let seed = 1; seed <= share(3_000); seed++) {
    const operations = randomOperations(new Rng(seed), subject, shape);
    if (isLinearizable(model, operations)) {
      valid += 1;
      for (const part of model.partition?.(operations) ?? []) {
        for (const culprit of part.operations) {
          const violation = {
            key: null,
            core: part.operations,
            culprit,
            operations: part.operations,
            failed: [],
          };
          assert.equal(model.explain?.(violation), undefined, `seed ${seed}`);
        }
      }
    } else {
      invalid += 1;
      if (kindOf(model, operations) !== 'unorderable') named += 1;
    }
  }
  expect(valid).toBeGreaterThan(share(300));
  expect(invalid).toBeGreaterThan(share(300));
  expect(named / invalid).toBeGreaterThan(leastNamed);
}

function kindOf<S, I, O>(
  model: Model<S, I, O>,
  operations: Parameters<typeof check<S, I, O>>[0],
): string | undefined {
  return check(operations, model).partitions.find(({ verdict }) => verdict === 'invalid')?.explanation?.kind;
}
