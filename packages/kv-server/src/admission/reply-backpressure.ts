/** Runs a query, or cancels it if `isWanted` is false because the client is gone. */
export type RunQuery = (isWanted: boolean) => void;

const DONE: RunQuery = () => undefined;

/**
 * Backpressure for one client's queries, whose answers may be a thousand times as long as the requests. A
 * query runs only when the client has read most of the earlier answers, so unsent answers cannot fill the
 * memory.
 */
export class ReplyBackpressure {
  readonly #hasCapacity: () => boolean;
  #waiting: RunQuery[] = [];
  /** How many queries at the head of `#waiting` have already run. */
  #done = 0;
  #isResuming = false;
  #isClosed = false;

  /** `hasCapacity` returns whether the connection can buffer another answer. */
  constructor(hasCapacity: () => boolean) {
    this.#hasCapacity = hasCapacity;
  }

  get isWaiting(): boolean {
    return this.#done < this.#waiting.length;
  }

  /** Calls `run`, in FIFO order, once the connection has capacity. */
  readonly take = (run: RunQuery): void => {
    if (this.#isClosed) run(false);
    else if (this.#waiting.length === 0 && this.#hasCapacity()) run(true);
    else this.#waiting.push(run);
  };

  /** Call when the client may have read some answers. */
  resume(): void {
    // Sending an answer may re-enter this method.
    if (this.#isResuming || this.#waiting.length === 0) return;
    this.#isResuming = true;
    while (this.#done < this.#waiting.length && this.#hasCapacity()) {
      const run = this.#waiting[this.#done] as RunQuery;
      // The closure may refer to its answer, and would keep it in memory.
      this.#waiting[this.#done++] = DONE;
      run(true);
    }
    // A slow client releases one query at a time; copying the list for each would take quadratic time.
    if (2 * this.#done >= this.#waiting.length) this.#waiting = this.#takeWaiting();
    this.#isResuming = false;
  }

  /** The client is gone. */
  close(): void {
    this.#isClosed = true;
    for (const run of this.#takeWaiting()) run(false);
  }

  #takeWaiting(): RunQuery[] {
    const waiting = this.#waiting.slice(this.#done);
    this.#waiting = [];
    this.#done = 0;
    return waiting;
  }
}
