interface Waiting {
  readonly bytes: number;
  readonly begin: () => void;
}

/**
 * A FIFO semaphore that limits the bytes on their way into the log. Writes that bypass it therefore never
 * queue behind megabytes, or thousands of writes, of another client.
 */
export class ByteSemaphore {
  readonly #capacity: number;
  readonly #share: () => number;
  #inFlight = 0;
  #waiting: Waiting[] = [];

  /** `share` returns the fraction of the capacity that currently applies. */
  constructor(capacity: number, share: () => number = () => 1) {
    this.#share = share;
    this.#capacity = capacity;
  }

  /**
   * Calls `begin` once the bytes are acquired; returns whether that was at once. Release them with {@link
   * ended}.
   */
  take(bytes: number, begin: () => void): boolean {
    if (this.#waiting.length > 0 || !this.#hasCapacity(bytes)) {
      this.#waiting.push({ bytes, begin });
      return false;
    }
    this.#inFlight += bytes;
    begin();
    return true;
  }

  get waiting(): number {
    return this.#waiting.length;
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
    return this.#inFlight === 0 || this.#inFlight + bytes <= this.#capacity * this.#share();
  }
}
