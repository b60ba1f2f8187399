/** The most concurrent watches of all clients that do not use the native protocol. */
export const MAX_WATCHERS = 5_000;

/** Counts open watches against a limit. */
export class WatchLimiter {
  readonly #limit: number;
  #count = 0;

  constructor(limit: number = MAX_WATCHERS) {
    this.#limit = limit;
  }

  get count(): number {
    return this.#count;
  }

  /** Counts a watch and returns its idempotent release function; null at the limit. */
  enter(): (() => void) | null {
    if (this.#count >= this.#limit) return null;
    this.#count++;
    let isIn = true;
    return () => {
      if (isIn) this.#count--;
      isIn = false;
    };
  }
}
