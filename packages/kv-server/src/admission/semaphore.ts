/** Does the work that has waited, or cancels it if `isWanted` is false because the client is gone. */
export type Waiter = (isWanted: boolean) => void;

/** Backpressure: calls `run` when the client can accept an answer. */
export type WhenWritable = (run: Waiter) => void;

export const alwaysWritable: WhenWritable = (run) => run(true);

const DONE = { amount: 0, run: (): void => undefined };

/** A weighted FIFO semaphore whose capacity may change. */
export class Semaphore {
  /** The amount that is taken and not released. */
  taken = 0;
  /** How many waiters have left the queue. */
  resumed = 0;
  readonly #hasCapacity: (taken: number, amount: number) => boolean;
  #queue: { readonly amount: number; readonly run: Waiter }[] = [];
  /** How many waiters at the head of the queue have already run. */
  #done = 0;
  #isResuming = false;
  #isClosed = false;

  constructor(hasCapacity: (taken: number, amount: number) => boolean) {
    this.#hasCapacity = hasCapacity;
  }

  /**
   * Creates a semaphore with the capacity `capacity()`. An amount above the capacity is admitted when nothing else is
   * taken.
   */
  static of(capacity: () => number): Semaphore {
    return new Semaphore((taken, amount) => taken === 0 || taken + amount <= capacity());
  }

  get waiting(): number {
    return this.#queue.length - this.#done;
  }

  tryTake(amount: number): boolean {
    if (!this.#isClosed && (this.#queue.length > 0 || !this.#hasCapacity(this.taken, amount))) return false;
    this.taken += amount;
    return true;
  }

  /** Takes 1, and returns the idempotent function that releases it. Null if there is no capacity. */
  enter(): (() => void) | null {
    let held = 1;
    return this.tryTake(held) ? () => void (held > 0 && this.release(held--)) : null;
  }

  /** Calls `run` once `amount` has been acquired, and returns whether that happened immediately. */
  readonly take = (run: Waiter, amount = 0): boolean => {
    const isTaken = this.tryTake(amount);
    if (isTaken) run(!this.#isClosed);
    else this.enqueue(run, amount);
    return isTaken;
  };

  /** Makes `run` wait for a {@link release}, even if there is capacity. */
  enqueue(run: Waiter, amount: number): void {
    this.#queue.push({ amount, run });
  }

  /** {@link take} with a promise. Null if there is no need to wait, as for an amount of 0. */
  acquire(amount: number): Promise<unknown> | null {
    return amount === 0 || this.tryTake(amount) ? null : new Promise((run) => this.enqueue(run, amount));
  }

  /**
   * Releases `amount` and resumes the waiters that now fit. Also call it, without an amount, when the capacity may have
   * grown.
   */
  release(amount = 0): void {
    this.taken -= amount;
    // Guard against re-entry, because a waiter may call this method.
    if (this.#isResuming || this.#queue.length === 0) return;
    this.#isResuming = true;
    for (let next; (next = this.#queue[this.#done]) !== undefined;) {
      if (!this.#isClosed && !this.#hasCapacity(this.taken, next.amount)) break;
      // Drop the waiter's closure, which might otherwise keep its answer in memory.
      this.#queue[this.#done++] = DONE;
      this.taken += next.amount;
      this.resumed++;
      next.run(!this.#isClosed);
    }
    // Shorten the queue only when half of it is done. A slow client releases one waiter at a time, and copying the
    // queue each time would take quadratic time.
    if (2 * this.#done >= this.#queue.length) [this.#queue, this.#done] = [this.#queue.slice(this.#done), 0];
    this.#isResuming = false;
  }

  /** Cancels all current and future waiters. */
  close(): void {
    this.#isClosed = true;
    this.release();
  }
}
