/** The longest delay of a Node.js timer, almost 25 days. A timer with a longer delay fires after one millisecond. */
export const MAX_TIMER_MS: number = 2 ** 31 - 1;

/** Stops a timer; calling it twice, or after the timer fired, does nothing. */
export type Cancel = () => void;

/** The only source of time for code that runs on a node. */
export interface Clock {
  /** Milliseconds, with fractions, from a fixed but unknown moment. Never goes back. */
  monotonicNow(): number;
  /** Milliseconds since the Unix epoch, for display only. This time may jump, so no decision depends on it. */
  wallNow(): number;
  /** Calls `run` once, after at least `delayMs` milliseconds. */
  schedule(delayMs: number, run: () => void): Cancel;
  /**
   * Calls `run` once, after the current task and before any timer. It is used to batch the work of one turn of the
   * event loop.
   */
  defer(run: () => void): void;
}
