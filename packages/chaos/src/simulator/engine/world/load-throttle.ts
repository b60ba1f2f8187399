import type { Cancel } from '@seaworthy/core';

import type { Scheduler } from './scheduler.ts';

/** How long before a fault a burst starts, so that the fault hits calls at every stage. */
export const LEAD_MS = 100;
/** How long clients stay at their full rate. */
const BURST_MS = 250;

interface IdleClient {
  readonly cancel: Cancel;
  readonly wake: () => void;
}

/**
 * Slows the clients down, except for bursts around faults and leader changes. Client calls take most of a run's CPU
 * time, yet in a healthy cluster they all follow the same code path.
 */
export class LoadThrottle {
  readonly #scheduler: Scheduler;
  readonly #slowdown: number;
  readonly #idle = new Set<IdleClient>();
  #burstEndMs = 0;
  #bursts = 0;

  /** `slowdown`: the factor by which clients wait longer between bursts; 1 turns throttling off. */
  constructor(scheduler: Scheduler, slowdown: number) {
    this.#scheduler = scheduler;
    this.#slowdown = slowdown;
  }

  /** The number of the current burst, from 1; null between bursts. */
  get burst(): number | null {
    return this.#scheduler.nowMs < this.#burstEndMs ? this.#bursts : null;
  }

  /** Starts or extends a burst, and wakes idle clients. */
  startBurst(): void {
    if (this.burst === null) this.#bursts++;
    this.#burstEndMs = this.#scheduler.nowMs + BURST_MS;
    for (const { cancel, wake } of this.#idle) {
      cancel();
      wake();
    }
    this.#idle.clear();
  }

  /**
   * Calls `run` after `waitMs`, if that time falls within the current burst. Otherwise the wait is multiplied by the
   * slowdown, but ends early if a new burst starts.
   */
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

  /** Calls `run` at the next `startBurst`. */
  onNextBurst(run: () => void): void {
    this.#idle.add({ cancel: () => undefined, wake: () => this.#scheduler.schedule(0, run) });
  }
}
