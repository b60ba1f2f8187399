import type { Clock } from '@seaworthy/core';

/** The weight of each sync in the moving average. */
const SHARE = 1 / 8;

/** How long the disk takes to make something durable. */
export class SyncGauge {
  readonly #clock: Clock;
  readonly #onSync: ((ms: number) => void) | undefined;
  #averageMs = 0;
  /** When the sync began that is under way; null where none is. */
  #beganMs: number | null = null;

  constructor(clock: Clock, onSync?: (ms: number) => void) {
    this.#onSync = onSync;
    this.#clock = clock;
  }

  /** What the last few syncs took, in milliseconds; what the one under way has taken, where that is longer. */
  get ms(): number {
    const underWayMs = this.#beganMs === null ? 0 : this.#clock.monotonicNow() - this.#beganMs;
    return Math.max(this.#averageMs, underWayMs);
  }

  /** Measures one sync; there is one at a time. */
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
