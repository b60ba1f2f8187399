import { describe, expect, it } from 'vitest';

import { SeaworthyError } from '../errors.ts';
import { World } from '../testing/world.test.support.ts';
import type { Call } from './call.ts';
import type { Channel } from './channel.ts';
import { hedge } from './hedge.ts';

const LOST = new SeaworthyError('outcome_unknown', 'the connection was lost', { outcome: 'unknown' });

function openCall() {
  const ends = { resolve: (_: unknown): void => undefined, reject: (_: Error): void => undefined };
  const promise = new Promise((resolve, reject) => Object.assign(ends, { resolve, reject }));
  const call = {
    promise,
    timeoutMs: 1000,
    settled: false,
    submit: () => undefined,
    abandon: () => undefined,
  };
  return { call: call as unknown as Call, ...ends };
}

function setUp() {
  const { clock } = new World(1);
  const [first, second] = [openCall(), openCall()];
  const outcomes: unknown[] = [];
  const note = (outcome: unknown): void => void outcomes.push(outcome);
  hedge(clock, { usesNearbyFollower: true } as Channel, first.call, () => second.call).then(note, note);
  return { clock, first, second, outcomes };
}

describe('a repeated request whose first connection is lost', () => {
  it('succeeds by its answer on the second connection', async () => {
    const { clock, first, second, outcomes } = setUp();
    first.reject(LOST);
    await clock.advance(600);
    second.resolve('renewed');
    await clock.advance(1);
    expect(outcomes).toEqual(['renewed']);
  });

  it('still fails at its deadline, so that the loss of a lease is not reported late', async () => {
    const { clock, first, outcomes } = setUp();
    await clock.advance(300);
    first.reject(LOST);
    await clock.advance(690);
    expect(outcomes).toEqual([]);
    await clock.advance(11);
    expect(outcomes).toEqual([LOST]);
  });
});
