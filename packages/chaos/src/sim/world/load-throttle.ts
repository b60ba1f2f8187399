import type { Cancel } from '@seaworthy/core';

import type { Scheduler } from './scheduler.ts';

/** Clients are stirred so long before a fault, so that it meets calls at every stage. */
export const LEAD_MS = 100;
/** How long they stay at their full rate. */
const RUSH_MS = 250;

interface Resting {
  readonly cancel: Cancel;
  readonly wake: () => void;
}

/**
 * Lets clients rest while nothing happens to the cluster. Calls take most of the time of a run, and those that meet no fault
 * and no change of leaders all go the same way.
 */
export class Lulls {
  readonly #scheduler: Scheduler;
  readonly #slowdown: number;
  readonly #resting = new Set<Resting>();
  #rushEndMs = 0;
  #rushes = 0;

  /** `slowdown`: how many times as long a client waits in a lull; with 1 there is none. */
  constructor(scheduler: Scheduler, slowdown: number) {
    this.#scheduler = scheduler;
    this.#slowdown = slowdown;
  }

  /** The number of the rush that is going on, from 1; null in a lull. */
  get rush(): number | null {
    return this.#scheduler.nowMs < this.#rushEndMs ? this.#rushes : null;
  }

  /** Something happens, or is about to. */
  stir(): void {
    if (this.rush === null) this.#rushes++;
    this.#rushEndMs = this.#scheduler.nowMs + RUSH_MS;
    for (const { cancel, wake } of this.#resting) {
      cancel();
      wake();
    }
    this.#resting.clear();
  }

  /** Calls `run` after `waitMs`; where that is in a lull, much later or in the next rush. */
  after(waitMs: number, run: () => void): void {
    const scheduler = this.#scheduler;
    if (this.#slowdown === 1 || scheduler.nowMs + waitMs < this.#rushEndMs) {
      scheduler.schedule(waitMs, run);
      return;
    }
    const resting: Resting = {
      cancel: scheduler.schedule(Math.max(RUSH_MS, waitMs * this.#slowdown), () => {
        this.#resting.delete(resting);
        run();
      }),
      wake: () => scheduler.schedule(waitMs % RUSH_MS, run),
    };
    this.#resting.add(resting);
  }

  /** Calls `run` when clients are stirred the next time. */
  whenStirred(run: () => void): void {
    this.#resting.add({ cancel: () => undefined, wake: () => this.#scheduler.schedule(0, run) });
  }
}
