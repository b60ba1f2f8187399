import { performance } from 'node:perf_hooks';
import timers from 'node:timers';
import { scheduler } from 'node:timers/promises';

import type { ClientClock } from '../ports.ts';

/**
 * A clock that a test's fake timers do not affect. Time keeps running on the servers, so leases must still be renewed.
 * Fake timers also drop their pending callbacks when they are reset, which would stop the client permanently.
 */
export function realClock(): ClientClock {
  const isFaked = [timers.setTimeout, timers.setImmediate, globalThis.performance].some(isFake);
  return isFaked ? schedulerClock() : timersClock();
}

/**
 * Sinon's fake timers, which Jest and Vitest use, have a `clock` property. The fake timers of `node:test` are bound
 * methods.
 */
function isFake(source: object): boolean {
  return 'clock' in source || (typeof source === 'function' && source.name.startsWith('bound '));
}

/** Captures Node's timer functions now, before a test can replace them. */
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

/**
 * A slower clock, built from the functions that fake timers do not replace: the process's uptime, and the prototype of
 * the scheduler.
 */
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
