import { performance } from 'node:perf_hooks';
import timers from 'node:timers';
import { scheduler } from 'node:timers/promises';

import type { ClientClock } from '../ports.ts';

/**
 * A clock that a test's fake timers do not affect. The servers' time keeps running, so leases must still be renewed. A
 * callback that fake timers drop when they are reset would also stop the client for good.
 */
export function realClock(): ClientClock {
  const isFaked = [timers.setTimeout, timers.setImmediate, globalThis.performance].some(isFake);
  return isFaked ? schedulerClock() : timersClock();
}

/** The fakes of Sinon, which Jest and Vitest use, refer to their clock. Those of `node:test` are bound methods. */
function isFake(source: object): boolean {
  return 'clock' in source || (typeof source === 'function' && source.name.startsWith('bound '));
}

/** Keeps the functions that Node.js has now, before a test can replace them. */
function timersClock(): ClientClock {
  const { setTimeout, clearTimeout, setImmediate } = timers;
  return {
    monotonicNow: performance.now.bind(performance),
    schedule: (delayMs, run) => {
      const timer = setTimeout(run, delayMs);
      return () => clearTimeout(timer);
    },
    defer: (run) => void setImmediate(run),
  };
}

/** Slower, but made of what fake timers leave alone: the uptime, and the prototype of the scheduler. */
function schedulerClock(): ClientClock {
  const wait =
    (Object.getPrototypeOf(scheduler) as Partial<typeof scheduler>).wait ?? scheduler.wait.bind(scheduler);
  return {
    monotonicNow: () => process.uptime() * 1_000,
    schedule: (delayMs, run) => {
      const timer = new AbortController();
      const runUnlessCancelled = (): void => {
        if (!timer.signal.aborted) run();
      };
      wait.call(scheduler, delayMs, { signal: timer.signal }).then(runUnlessCancelled, runUnlessCancelled);
      return () => timer.abort();
    },
    defer: (run) => void scheduler.yield().then(run),
  };
}
