import { systemClock } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { TickQueue } from './tick-queue.ts';

it('the queue runs 32 tasks per tick, and runs the rest in order in later ticks', () => {
  const clock = new VirtualClock();
  const queue = new TickQueue(clock);
  const done: number[] = [];
  for (let task = 0; task < 70; task++) queue.take(() => done.push(task));
  expect(done).toHaveLength(32);
  clock.runDeferred();
  expect(done).toEqual(Array.from({ length: 70 }, (_, task) => task));
});

it('the queue runs no more tasks in a tick once its time slice is spent', () => {
  let now = 0;
  const queue = new TickQueue({ ...systemClock, monotonicNow: () => now });
  let done = 0;
  const slow = (): void => {
    done++;
    now += 1.5;
  };
  for (let task = 0; task < 3; task++) queue.take(slow);
  expect(done).toBe(2);
});
