import type { Clock } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { LoopDelay } from './loop-delay.ts';

const ignore = (): void => undefined;

function setUp() {
  const timers = new VirtualClock();
  const ms = { paused: 0, active: 5_000 };
  const schedule = vi.fn<Clock['schedule']>((delayMs, run) => timers.schedule(delayMs, run));
  const monotonicNow = (): number => timers.monotonicNow() + ms.paused;
  const delay = new LoopDelay(
    { monotonicNow, wallNow: () => 0, schedule, defer: ignore },
    100,
    () => ms.active,
  );
  const take = (): number[] => [...delay.take([0.5, 1]).values()].map(Math.round);
  expect(take()).toEqual([]);
  return { timers, ms, schedule, clock: delay.clock, take };
}

it('LoopDelay reports how late timers have fired since the last scrape, and sets no timers of its own', () => {
  const { timers, ms, schedule, clock, take } = setUp();
  for (const pausedMs of [2, 300, 2]) {
    const cancel = clock.schedule(100, ignore);
    ms.paused += pausedMs;
    timers.advance(1_000);
    cancel();
  }
  expect([take(), take()]).toEqual([
    [2, 300],
    [0, 0],
  ]);
  expect(schedule).toHaveBeenCalledTimes(3);
});

it('LoopDelay counts the delay of an overdue timer that is cancelled before it fires', () => {
  const { ms, clock, take } = setUp();
  const cancel = clock.schedule(100, ignore);
  ms.paused += 300;
  cancel();
  expect(take()).toEqual([200, 200]);
});

it.each([
  [300, 200],
  [90, 0],
])(
  'LoopDelay reports %i ms of work between two heartbeats of a follower as a delay of %i ms',
  (workMs, expected) => {
    const { ms, clock, take } = setUp();
    for (let beat = 0; beat < 5; beat++) {
      ms.active += workMs;
      clock.schedule(700, ignore)();
    }
    expect(take()).toEqual([expected, expected]);
  },
);
