import type { Violate } from './properties.ts';

/**
 * Checks that one kind of number, such as revisions, is unique and monotonic across all clusters of a run.
 */
export class MonotonicIdCheck {
  readonly #kind: string;
  readonly #violate: Violate;
  readonly #owners = new Map<number, string>();
  #highest = 0;
  #isChecked = true;

  constructor(kind: string, violate: Violate) {
    this.#kind = kind;
    this.#violate = violate;
  }

  /**
   * The highest number that any client has seen. A call records this value when it begins, as the lower bound (`floor`)
   * for its result.
   */
  get highest(): number {
    return this.#highest;
  }

  /**
   * Turns the check off. An empty cluster starts counting at 1 again, but calls in flight still have lower bounds from
   * the old cluster.
   */
  onEmptyCluster(): void {
    this.#highest = 0;
    this.#isChecked = false;
  }

  /**
   * Records that `owner` was given a new number. `floor` is the highest number that had been seen when the call began.
   */
  given(number: number, owner: string, floor: number): void {
    const other = this.#owners.get(number) ?? owner;
    if (this.#isChecked && other !== owner)
      this.#violate('numbers-grow', `${this.#kind} ${number} was given to ${other} and to ${owner}`);
    this.#owners.set(number, owner);
    this.seen(number, owner, floor + 1);
  }

  /** Records that `who` received the current number, which must be at least `least`. */
  seen(number: number, who: string, least: number): void {
    if (this.#isChecked && number < least)
      this.#violate('numbers-grow', `${who} got ${this.#kind} ${number}, but at least ${least} was due`);
    this.#highest = Math.max(this.#highest, number);
  }
}
