import { share } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';
import { mutex } from './model.ts';
import type { MutexInput, MutexOutput } from './operations.ts';
import type { Operation } from '../../operation.ts';
import type { Rng } from '../../rng.test.support.ts';
import { expectAgreementOn } from '../../fast/agreement.test.support.ts';
import { sequentialOwners } from './fast.ts';
import { finish } from '../../work.ts';

interface Habits {
  /** How long an owner waits at most between two operations. */
  readonly pause: number;
  /** The probability that an acquire is recorded as a release, or the reverse. */
  readonly swaps: number;
  /** The probability that the last operation of an owner has an unknown outcome. */
  readonly crashes: number;
}

type MutexOperation = Operation<MutexInput, MutexOutput>;

/** Three owners that each acquire and release a lock at random times, so the history may or may not be valid. */
function randomOwners(rng: Rng, { pause, swaps, crashes }: Habits): MutexOperation[] {
  const operations: MutexOperation[] = [];
  for (let owner = 0; owner < 3; owner++) {
    const count = 1 + rng.below(4);
    let time = rng.below(80);
    for (let i = 0; i < count; i++) {
      const call = time + rng.below(pause);
      const end = call + rng.below(20);
      const isLost = i === count - 1 && rng.chance(crashes);
      operations.push({
        id: operations.length,
        process: owner,
        input: { f: (i % 2 === 0) === rng.chance(swaps) ? 'release' : 'acquire', key: null, owner },
        output: isLost ? undefined : true,
        call,
        return: isLost ? Infinity : end,
      });
      time = end + 1;
    }
  }
  return operations;
}

describe('the fast path for locks whose owners have one operation at a time', () => {
  it.each<[string, Habits, number]>([
    ['in haste', { pause: 5, swaps: 0, crashes: 0 }, 0],
    ['in doubt', { pause: 5, swaps: 0, crashes: 0.5 }, 1],
    ['in error', { pause: 5, swaps: 0.03, crashes: 0.2 }, 2],
    ['at leisure', { pause: 10, swaps: 0, crashes: 0.2 }, 3],
  ])('agrees with a brute-force check: %s', (_name, habits, number) => {
    const seeds = { from: number * 1_000_000, count: share(6_000) };
    const make = (rng: Rng) => randomOwners(rng, habits);
    const { decided, valid } = expectAgreementOn(sequentialOwners, mutex, make, seeds);
    expect(decided).toBe(share(6_000));
    expect(valid / decided).toBeGreaterThan(0.15);
    expect(valid / decided).toBeLessThan(0.85);
  });

  const one = { process: 0, call: 1, return: 2, output: true };
  const acquire: MutexInput = { f: 'acquire', key: null, owner: 1 };
  it.each<[string, MutexOperation[]]>([
    ['a refusal', [{ ...one, id: 1, input: acquire, output: false }]],
    ['an answer that is unknown', [{ ...one, id: 1, input: acquire, output: undefined }]],
    [
      'an owner that does two things at once',
      [
        { ...one, id: 1, input: acquire },
        { ...one, id: 2, input: { ...acquire, f: 'release' } },
      ],
    ],
    [
      'an owner that goes on after an unknown outcome',
      [
        { ...one, id: 1, input: acquire, output: undefined, return: Infinity },
        { ...one, id: 2, input: acquire, call: 3, return: 4 },
      ],
    ],
  ])('falls back to the search: %s', (_name, operations) => {
    expect(finish(sequentialOwners.decide(operations))).toBeUndefined();
  });
});
