import type { Clock } from '@seaworthy/core';

/**
 * The time that a leader stamps on log entries, in milliseconds. It is the newest time in the log, plus the monotonic
 * time since this node became the leader. The wall clock is not used, so a clock jump cannot expire a session. Time
 * without a leader is not counted, so an outage cannot expire a session either.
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
    // The log may be ahead of this time, because entries of an earlier leader can still be applied after this node
    // became the leader.
    if (newest <= time) return time;
    this.begin(newest, now);
    return newest;
  }
}
