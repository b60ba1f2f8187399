import type { Clock } from '@seaworthy/core';

/**
 * The time that a leader stamps on log entries, in milliseconds: the newest time in the log, plus the
 * monotonic time since this node became leader. Wall-clock time plays no part, so a clock jump expires no
 * session; time without a leader does not count, so an outage expires none either.
 */
export class LogTime {
  readonly #clock: Clock;
  #base = 0;
  #since = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Restarts the log time at `newest`, the newest time known to be in the log. */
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
