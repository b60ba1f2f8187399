interface Waiting {
  readonly bytes: number;
  readonly begin: () => void;
}

/**
 * Lets only so much be on its way into the log at a time; the rest waits here, in its order. What is let past it does not wait for
 * megabytes, or thousands of writes, of somebody else.
 */
export class ByteSemaphore {
  readonly #most: number;
  readonly #share: () => number;
  #inFlight = 0;
  #waiting: Waiting[] = [];

  /** `share`: the part of `most` that holds at the moment. */
  constructor(most: number, share: () => number = () => 1) {
    this.#share = share;
    this.#most = most;
  }

  /** Calls `begin` when it is this one's turn, and says whether that was at once. {@link ended} follows. */
  take(bytes: number, begin: () => void): boolean {
    if (this.#waiting.length > 0 || !this.#hasCapacity(bytes)) {
      this.#waiting.push({ bytes, begin });
      return false;
    }
    this.#inFlight += bytes;
    begin();
    return true;
  }

  ended(bytes: number): void {
    this.#inFlight -= bytes;
    while (this.#waiting[0] !== undefined && this.#hasCapacity(this.#waiting[0].bytes)) {
      const next = this.#waiting.shift() as Waiting;
      this.#inFlight += next.bytes;
      next.begin();
    }
  }

  #hasCapacity(bytes: number): boolean {
    return this.#inFlight === 0 || this.#inFlight + bytes <= this.#most * this.#share();
  }
}
