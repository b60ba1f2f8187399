import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { yieldToWrites } from './yield-to-writes.ts';

const STEP_MS = 2;

/** Returns a function that runs one step, with or without a write, and measures the pause after that step. */
function setUp(): (hasWrite: boolean) => number {
  const clock = new VirtualClock();
  let applied = 0;
  const afterStep = { defer: (run: () => void) => void clock.schedule(STEP_MS, run) };
  const scheduler = yieldToWrites(afterStep, clock, () => applied);
  return (hasWrite) => {
    const began = clock.monotonicNow();
    const resumed: number[] = [];
    scheduler.defer(() => resumed.push(clock.monotonicNow()));
    if (hasWrite) applied++;
    while (resumed.length === 0) clock.advance(1);
    return clock.monotonicNow() - began - STEP_MS;
  };
}

it('background work does not pause in an idle cluster', () => {
  expect([false, false].map(setUp())).toEqual([0, 0]);
});

it('background work pauses for seven times as long as it runs, but only while there are writes', () => {
  const rests = [true, true, ...Array<boolean>(8).fill(false)].map(setUp());
  expect(rests).toEqual([14, 14, 14, 14, 14, 14, 14, 14, 0, 0]);
});
