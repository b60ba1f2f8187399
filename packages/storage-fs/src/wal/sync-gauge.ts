import type { Clock } from '@seaworthy/core';

/** The weight of each sync in the moving average. */
const SHARE = 1 / 8;

/** How long the disk takes to make something durable. */
export class SyncGauge {
  readonly #clock: Clock;
  readonly #onSync: ((ms: number) => void) | undefined;
  #averageMs = 0;
  /** When the current sync began; null if none is running. */
  #beganMs: number | null = null;

  constructor(clock: Clock, onSync?: (ms: number) => void) {
    this.#onSync = onSync;
    this.#clock = clock;
  }

  /**
   * The average duration of the last few syncs, in milliseconds, or the time that the current sync has taken if that is
   * longer.
   */
  get ms(): number {
    const underWayMs = this.#beganMs === null ? 0 : this.#clock.monotonicNow() - this.#beganMs;
    return Math.max(this.#averageMs, underWayMs);
  }

  /** Measures one sync. Calls must not overlap. */
  async measure(sync: () => Promise<void>): Promise<void> {
    const beganMs = this.#clock.monotonicNow();
    this.#beganMs = beganMs;
    try {
      await sync();
      const ms = this.#clock.monotonicNow() - beganMs;
      this.#averageMs += (ms - this.#averageMs) * SHARE;
      this.#onSync?.(ms);
    } finally {
      this.#beganMs = null;
    }
  }
}
