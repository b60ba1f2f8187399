import { systemClock, type Clock } from '@seaworthy/core';
import { onTestFinished } from 'vitest';

/**
 * A real-time clock whose timers are cancelled when the current test ends. A service on a `FakeNode` is never stopped,
 * so its periodic timers would otherwise keep running in the worker while other test files run. Timers and monotonic
 * time run `speed` times as fast.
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
