import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { systemClock } from './clock.ts';

const DAY_MS = 24 * 60 * 60 * 1_000;

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

it('the system clock supports delays that exceed the maximum of a Node.js timer', () => {
  const run = vi.fn();
  systemClock.schedule(60 * DAY_MS, run);
  vi.advanceTimersByTime(60 * DAY_MS - 1);
  expect(run).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(run).toHaveBeenCalledOnce();
});

it('the system clock can cancel a very long delay at any time', () => {
  const run = vi.fn();
  const cancel = systemClock.schedule(60 * DAY_MS, run);
  vi.advanceTimersByTime(50 * DAY_MS);
  cancel();
  vi.advanceTimersByTime(50 * DAY_MS);
  expect(run).not.toHaveBeenCalled();
});
