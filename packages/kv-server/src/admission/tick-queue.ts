import type { Clock } from '@seaworthy/core';

import type { Backlog } from './bulk-throttle.ts';

/** So much is done in one turn of the event loop, and so long does it take, in milliseconds. */
const MOST = 32;
const MOST_MS = 2;
/** Giving way keeps nobody waiting for many more turns: a refusal is to come soon. */
const MOST_TURNS = 64;

/**
 * Lets HTTP take a little of each turn of the event loop: a thousand requests that come together would keep peers and other clients
 * waiting. What comes on top follows in later turns, in its order.
 */
export class Turns {
  readonly #clock: Clock;
  readonly #backlog: Backlog;
  readonly #waiting: (() => void)[] = [];
  #isOver = true;
  #begunAt = 0;
  #done = 0;

  constructor(clock: Clock, backlog: Backlog = clock) {
    this.#backlog = backlog;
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
    const { share = 1 } = this.#backlog;
    // Most of the work follows in promises, which the clock does not show here: so the number shrinks fast.
    const most = Math.max(MOST * share ** 2, Math.min(MOST, this.#waiting.length / MOST_TURNS));
    return this.#done++ < most && now - this.#begunAt < MOST_MS;
  }

  #begin(now: number): void {
    this.#isOver = false;
    this.#begunAt = now;
    this.#done = 0;
    this.#backlog.defer(() => {
      this.#isOver = true;
      while (this.#waiting.length > 0 && this.#hasTime()) this.#waiting.shift()?.();
    });
  }
}
