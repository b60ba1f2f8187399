/** So many may watch at a time, of all clients that do not use the native protocol. */
export const MAX_WATCHERS = 5_000;

/** Counts who watches. */
export class WatchLimiter {
  readonly #most: number;
  #count = 0;

  constructor(most: number = MAX_WATCHERS) {
    this.#most = most;
  }

  get count(): number {
    return this.#count;
  }

  /** Counts a watch, and returns what ends it, which may be called more than once. Null at the limit. */
  enter(): (() => void) | null {
    if (this.#count >= this.#most) return null;
    this.#count++;
    let isIn = true;
    return () => {
      if (isIn) this.#count--;
      isIn = false;
    };
  }
}
