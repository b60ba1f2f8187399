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

  /** The highest that any client has seen. A call notes it when it begins, as its floor. */
  get highest(): number {
    return this.#highest;
  }

  /**
   * Turns the check off: an empty cluster starts at 1 again, while calls in flight have floors from the old
   * cluster.
   */
  onEmptyCluster(): void {
    this.#highest = 0;
    this.#isChecked = false;
  }

  /** `owner` got a new number from a call that began at `floor`. */
  given(number: number, owner: string, floor: number): void {
    const other = this.#owners.get(number) ?? owner;
    if (this.#isChecked && other !== owner)
      this.#violate('numbers-grow', `${this.#kind} ${number} was given to ${other} and to ${owner}`);
    this.#owners.set(number, owner);
    this.seen(number, owner, floor + 1);
  }

  /** `who` received the current number, which must not be below `least`. */
  seen(number: number, who: string, least: number): void {
    if (this.#isChecked && number < least)
      this.#violate('numbers-grow', `${who} got ${this.#kind} ${number}, but at least ${least} was due`);
    this.#highest = Math.max(this.#highest, number);
  }
}
