import { systemClock, type Clock } from '@seaworthy/core';
import { onTestFinished } from 'vitest';

/**
 * Real time, whose timers end with the current test. A service on a `FakeNode` is never stopped, and its periodic timers
 * would otherwise go on in the worker while other files run. Timers and monotonic time run `speed` times as fast.
 */
export function testClock(speed = 1): Clock {
  const cancels: (() => void)[] = [];
  let hasEnded = false;
  onTestFinished(() => {
    hasEnded = true;
    for (const cancel of cancels) cancel();
  });
  return {
    ...systemClock,
    monotonicNow: () => systemClock.monotonicNow() * speed,
    schedule: (delayMs, run) => {
      const cancel = systemClock.schedule(delayMs / speed, run);
      if (hasEnded) cancel();
      else cancels.push(cancel);
      return cancel;
    },
  };
}
