import { performance } from 'node:perf_hooks';
import { scheduler } from 'node:timers/promises';

import type { Cancel, Clock } from '@seaworthy/core';
import { MAX_TIMER_MS } from '@seaworthy/replica/internal';

/**
 * Use the prototype's `wait`, because fake timers replace the method on the scheduler itself but not on its prototype.
 */
const wait =
  (Object.getPrototypeOf(scheduler) as Partial<typeof scheduler>).wait ?? scheduler.wait.bind(scheduler);

/**
 * A clock that uses real time, even under a test's fake timers. All its timers can be cancelled at once. That is needed
 * because the memory network and stopped servers leave short timers behind, which would delay the exit of a test's
 * process.
 */
export class StoppableClock implements Clock {
  readonly #timers = new Set<AbortController>();
  #isStopped = false;

  monotonicNow(): number {
    return process.uptime() * 1_000;
  }

  wallNow(): number {
    return Math.floor(performance.timeOrigin + this.monotonicNow());
  }

  defer(run: () => void): void {
    void scheduler.yield().then(run);
  }

  schedule(delayMs: number, run: () => void): Cancel {
    if (this.#isStopped) return () => undefined;
    const timer = new AbortController();
    const runUnlessCancelled = (): void => {
      if (this.#timers.delete(timer)) run();
    };
    this.#timers.add(timer);
    wait
      .call(scheduler, Math.min(delayMs, MAX_TIMER_MS), { signal: timer.signal })
      .then(runUnlessCancelled, runUnlessCancelled);
    return () => {
      if (this.#timers.delete(timer)) timer.abort();
    };
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) timer.abort();
    this.#timers.clear();
  }
}
