/** How long writes may wait, and how many at least. Amounts are of whatever is counted. */
export interface LoadShedderOptions {
  /** So long may what waits take, in milliseconds. */
  readonly maxWaitMs: number;
  /** So much may wait before anybody knows how long that takes. */
  readonly initialLimit: number;
  /** So much may wait however long it takes. */
  readonly minLimit: number;
}

/** Nothing at all was done for so many times the patience: nobody knows whether it ever will be. */
const STALL_FACTOR = 4;

/** One entry of a line. */
export interface Ticket {
  readonly amount: number;
  readonly since: number;
  /** What waited then, this entry included. */
  readonly ahead: number;
}

/**
 * Writes that wait to be done, in about their order. From how long those took that are done it knows how much can be done in time;
 * more should not be taken, for whoever sent it would give up without knowing what became of it.
 */
export class LoadShedder {
  readonly #options: LoadShedderOptions;
  #limit: number;
  #waiting = 0;
  /** When something was done last, or since when there is something to do. */
  #progressAt = 0;

  constructor(options: LoadShedderOptions) {
    this.#options = options;
    this.#limit = options.initialLimit;
  }

  isFull(now: number): boolean {
    if (this.#waiting === 0) return false;
    if (now - this.#progressAt > STALL_FACTOR * this.#options.maxWaitMs) return true;
    return this.#waiting >= this.#limit;
  }

  enter(amount: number, now: number): Ticket {
    if (this.#waiting === 0) this.#progressAt = now;
    this.#waiting += amount;
    return { amount, since: now, ahead: this.#waiting };
  }

  /** It was not done, which says nothing about how long it takes. */
  giveUp({ amount }: Ticket): void {
    this.#waiting -= amount;
  }

  done({ amount, since, ahead }: Ticket, now: number): void {
    this.#waiting -= amount;
    this.#progressAt = now;
    const { maxWaitMs, minLimit } = this.#options;
    const waitedMs = Math.max(1, now - since);
    const inTime = (ahead * maxWaitMs) / waitedMs;
    // A short line that was quick says little about how fast a long one would be.
    this.#limit = Math.max(waitedMs > maxWaitMs ? minLimit : this.#limit, inTime);
  }
}
