/**
 * The number of right answers in a row that confirms a read. If one read in five goes to a replica that lacks a write,
 * the chance that this many reads all miss that replica is 1 in 70,000.
 */
const ENOUGH = 50;
/** Slow reads are repeated fewer times. After `ms`, `enough` right answers suffice. */
const SLOW = { ms: 15_000, enough: 15 };

/**
 * Counts the consecutive right answers that follow a wrong answer. An API may spread its reads over replicas, so a
 * single right answer does not show that the replica which answered wrongly has caught up.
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
