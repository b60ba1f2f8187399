import type { Clock } from '@seaworthy/core';

import type { Scheduler } from './bulk-throttle.ts';

/** So much is done in one turn of the event loop, and so long does it take, in milliseconds. */
const MAX_TASKS = 32;
const TICK_MS = 2;
/** Giving way keeps nobody waiting for many more turns: a refusal is to come soon. */
const MAX_TICKS = 64;

/**
 * Lets HTTP take a little of each turn of the event loop: a thousand requests that come together would keep peers and other clients
 * waiting. What comes on top follows in later turns, in its order.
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

  /** Calls `work` now, or when its turn comes. */
  take(work: () => void): void {
    if (this.#waiting.length > 0 || !this.#hasTime()) this.#waiting.push(work);
    else work();
  }

  #hasTime(): boolean {
    const now = this.#clock.monotonicNow();
    if (this.#isOver) this.#begin(now);
    const { share = 1 } = this.#scheduler;
    // Most of the work follows in promises, which the clock does not show here: so the number shrinks fast.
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
