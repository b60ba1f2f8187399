import type { Cancel } from '@seaworthy/core';

import type { Scheduler } from './scheduler.ts';

/** Clients are stirred so long before a fault, so that it meets calls at every stage. */
export const LEAD_MS = 100;
/** How long they stay at their full rate. */
const BURST_MS = 250;

interface IdleClient {
  readonly cancel: Cancel;
  readonly wake: () => void;
}

/**
 * Lets clients rest while nothing happens to the cluster. Calls take most of the time of a run, and those that meet no fault
 * and no change of leaders all go the same way.
 */
export class LoadThrottle {
  readonly #scheduler: Scheduler;
  readonly #slowdown: number;
  readonly #idle = new Set<IdleClient>();
  #burstEndMs = 0;
  #bursts = 0;

  /** `slowdown`: how many times as long a client waits in a lull; with 1 there is none. */
  constructor(scheduler: Scheduler, slowdown: number) {
    this.#scheduler = scheduler;
    this.#slowdown = slowdown;
  }

  /** The number of the rush that is going on, from 1; null in a lull. */
  get burst(): number | null {
    return this.#scheduler.nowMs < this.#burstEndMs ? this.#bursts : null;
  }

  /** Something happens, or is about to. */
  startBurst(): void {
    if (this.burst === null) this.#bursts++;
    this.#burstEndMs = this.#scheduler.nowMs + BURST_MS;
    for (const { cancel, wake } of this.#idle) {
      cancel();
      wake();
    }
    this.#idle.clear();
  }

  /** Calls `run` after `waitMs`; where that is in a lull, much later or in the next rush. */
  after(waitMs: number, run: () => void): void {
    const scheduler = this.#scheduler;
    if (this.#slowdown === 1 || scheduler.nowMs + waitMs < this.#burstEndMs) {
      scheduler.schedule(waitMs, run);
      return;
    }
    const idle: IdleClient = {
      cancel: scheduler.schedule(Math.max(BURST_MS, waitMs * this.#slowdown), () => {
        this.#idle.delete(idle);
        run();
      }),
      wake: () => scheduler.schedule(waitMs % BURST_MS, run),
    };
    this.#idle.add(idle);
  }

  /** Calls `run` when clients are stirred the next time. */
  onNextBurst(run: () => void): void {
    this.#idle.add({ cancel: () => undefined, wake: () => this.#scheduler.schedule(0, run) });
  }
}
