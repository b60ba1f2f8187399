// Three classes spread work over ticks. `TickQueue` limits the time for HTTP requests, `TickBudget` limits a number of
// bytes or requests, and `ScanScheduler` limits the time for reads that scan many keys or changes. They share only the
// call that defers work to the next tick. A common class would add clock reads or deferred calls to the native
// protocol's hot path.
import type { Clock } from '@seaworthy/core';

import type { Scheduler } from './bulk-throttle.ts';

/** Limits per tick of the event loop: tasks, and milliseconds. */
const MAX_TASKS = 32;
const TICK_MS = 2;
/** Even under throttling, a task should not wait for many more ticks than this, because refusals must come quickly. */
const MAX_TICKS = 64;

/**
 * Time slicing for HTTP requests. Without it, a thousand requests that arrive together would stall peers and other
 * clients. The excess runs in later ticks of the event loop, in FIFO order.
 */
export class TickQueue {
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  readonly #waiting: (() => void)[] = [];
  #isOver = true;
  #begunAt = 0;
  #done = 0;

  constructor(clock: Clock, scheduler: Scheduler = clock) {
    this.#scheduler = scheduler;
    this.#clock = clock;
  }

  /** Calls `work` now, or queues it for a later tick. */
  take(work: () => void): void {
    if (this.#waiting.length > 0 || !this.#hasTime()) this.#waiting.push(work);
    else work();
  }

  #hasTime(): boolean {
    const now = this.#clock.monotonicNow();
    if (this.#isOver) this.#begin(now);
    const { share = 1 } = this.#scheduler;
    // Most of a task's work runs later in promises, and is not measured here. To compensate, the limit shrinks with the
    // square of the share.
    const most = Math.max(MAX_TASKS * share ** 2, Math.min(MAX_TASKS, this.#waiting.length / MAX_TICKS));
    return this.#done++ < most && now - this.#begunAt < TICK_MS;
  }

  #begin(now: number): void {
    this.#isOver = false;
    this.#begunAt = now;
    this.#done = 0;
    this.#scheduler.defer(() => {
      this.#isOver = true;
      while (this.#waiting.length > 0 && this.#hasTime()) this.#waiting.shift()?.();
    });
  }
}
