import { ReplyBackpressure } from './reply-backpressure.ts';

/** Writes need several in flight to share a sync, so their limit is higher than that of queries. */
const MAX_BYTES = 4 * 1_048_576;

/**
 * Backpressure for one client's writes that return stored values. A thousand short requests fit into one frame, and each may
 * ask for megabytes. Its answer comes after the commit, so a write counts with the expected size until then.
 */
export class ExpectedAnswers {
  readonly #queue: ReplyBackpressure;
  readonly #hasCapacity: () => boolean;
  #bytes = 0;
  /** How many writes have left the queue. */
  resumed = 0;

  /** `unsentBytes` returns the size of the earlier answers that the client has not read. */
  constructor(unsentBytes: () => number) {
    this.#hasCapacity = () => this.#bytes + unsentBytes() < MAX_BYTES;
    this.#queue = new ReplyBackpressure(this.#hasCapacity);
  }

  get isWaiting(): boolean {
    return this.#queue.isWaiting;
  }

  /** Reserves `bytes` until {@link release}. Returns null if the write may begin at once, which saves a promise. */
  reserve(bytes: number): Promise<void> | null {
    if (bytes === 0 || (!this.isWaiting && this.#hasCapacity())) {
      this.#bytes += bytes;
      return null;
    }
    return new Promise((resolve) =>
      this.#queue.take(() => {
        this.#bytes += bytes;
        this.resumed++;
        resolve();
      }),
    );
  }

  release(bytes: number): void {
    this.#bytes -= bytes;
  }

  /** Call when an answer was written, or the client may have read some. */
  resume(): void {
    this.#queue.resume();
  }

  /** The client is gone. The writes that wait go on, and find their calls cancelled. */
  close(): void {
    this.#queue.close();
  }
}
