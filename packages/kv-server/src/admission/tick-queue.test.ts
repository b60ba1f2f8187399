import { systemClock } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { TickQueue } from './tick-queue.ts';

it('does so much in a turn, and the rest in later ones, in its order', () => {
  const clock = new VirtualClock();
  const turns = new TickQueue(clock);
  const done: number[] = [];
  for (let place = 0; place < 70; place++) turns.take(() => done.push(place));
  expect(done).toHaveLength(32);
  clock.runDeferred();
  expect(done).toEqual(Array.from({ length: 70 }, (_, place) => place));
});

it('ends its part of a turn when it took long', () => {
  let now = 0;
  const turns = new TickQueue({ ...systemClock, monotonicNow: () => now });
  let done = 0;
  const slow = (): void => {
    done++;
    now += 1.5;
  };
  for (let place = 0; place < 3; place++) turns.take(slow);
  expect(done).toBe(2);
});
