/** Limits of a {@link LoadShedder}. Amounts are in the caller's unit: writes or bytes. */
export interface LoadShedderOptions {
  /** The target for the time that a write waits, in milliseconds. */
  readonly maxWaitMs: number;
  /** The queue limit until a wait has been measured. */
  readonly initialLimit: number;
  /** The queue limit never falls below this amount. */
  readonly minLimit: number;
}

/** After this many times `maxWaitMs` without progress, the queue counts as stalled and admits nothing. */
const STALL_FACTOR = 4;

/** One admitted entry of the queue. */
export interface Ticket {
  readonly amount: number;
  readonly since: number;
  /** The amount queued at admission, this entry included. */
  readonly ahead: number;
}

/**
 * Load shedding with an adaptive queue limit. Writes complete in roughly FIFO order, so the waiting times of finished
 * writes show how much can be done within `maxWaitMs`. Writes beyond that amount should be refused at once, because
 * their clients would otherwise time out with an unknown outcome.
 */
export class LoadShedder {
  readonly #options: LoadShedderOptions;
  #limit: number;
  #waiting = 0;
  /** When a write last finished, or when the queue stopped being empty. */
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

  /** Removes a failed write, whose wait says nothing about throughput. */
  giveUp({ amount }: Ticket): void {
    this.#waiting -= amount;
  }

  done({ amount, since, ahead }: Ticket, now: number): void {
    this.#waiting -= amount;
    this.#progressAt = now;
    const { maxWaitMs, minLimit } = this.#options;
    const waitedMs = Math.max(1, now - since);
    const inTime = (ahead * maxWaitMs) / waitedMs;
    // Only a late write lowers the limit, because the speed of a short queue says little about a long queue.
    this.#limit = Math.max(waitedMs > maxWaitMs ? minLimit : this.#limit, inTime);
  }
}
