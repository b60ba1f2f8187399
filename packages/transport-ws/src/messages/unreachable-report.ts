import type { Cancel, Clock } from '@seaworthy/core';

/**
 * Reports lost messages at most once per interval. A report is never made synchronously, from within the call that lost
 * a message.
 */
export class UnreachableReport {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #report: () => void;
  #lastMs = Number.NEGATIVE_INFINITY;
  #cancel: Cancel | null = null;

  constructor(clock: Clock, intervalMs: number, report: () => void) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
    this.#report = report;
  }

  /** Call this when a message was lost. */
  lost(): void {
    if (this.#cancel !== null) return;
    const waitMs = Math.max(0, this.#lastMs + this.#intervalMs - this.#clock.monotonicNow());
    this.#cancel = this.#clock.schedule(waitMs, () => {
      this.#cancel = null;
      this.#lastMs = this.#clock.monotonicNow();
      this.#report();
    });
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = () => undefined;
  }
}
