import type { Clock } from '@seaworthy/core';

/**
 * The time that a leader writes into the log, in milliseconds. It goes on from the newest time in the log by what the
 * leader's monotonic clock says has passed since it began to lead. The time of day plays no part, so that a clock
 * that jumps ends no session; and the time in which nobody leads does not count, so that an outage ends none either.
 */
export class LogTime {
  readonly #clock: Clock;
  #base = 0;
  #since = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Begins anew at `newest`, the newest time known to be in the log. */
  begin(newest: number, now: number = this.#clock.monotonicNow()): void {
    this.#base = newest;
    this.#since = now;
  }

  /** The time for the next command, given the newest time that was applied. */
  stamp(newest: number): number {
    const now = this.#clock.monotonicNow();
    const time = this.#base + (now - this.#since);
    // Entries of an earlier leader may be applied only after this one began.
    if (newest <= time) return time;
    this.begin(newest, now);
    return newest;
  }
}
