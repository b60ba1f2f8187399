/**
 * If one read in five goes to a replica that lacks a write, this many reads in a row all miss that replica once in
 * 70,000 times.
 */
const ENOUGH = 50;
/** Slow reads are repeated less often: for this long, and at least this many times. */
const SLOW = { ms: 15_000, enough: 15 };

/**
 * Counts the right answers in a row that follow a wrong one. An API may spread its reads over replicas, so one right answer does not
 * show that the replica which gave the wrong one has caught up.
 */
export class Confirmation {
  #count = 0;
  #sinceMs: number | undefined;
  #isComplete = false;

  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Counts a right answer that was given at this time. */
  add(timeMs: number): void {
    this.#sinceMs ??= timeMs;
    this.#count++;
    this.#isComplete = this.#count >= (timeMs - this.#sinceMs < SLOW.ms ? ENOUGH : SLOW.enough);
  }
}
