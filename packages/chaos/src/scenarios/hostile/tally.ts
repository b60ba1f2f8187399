/** How often something was heard, and how long whoever heard it had waited at most. */
export interface Heard {
  readonly count: number;
  readonly longestMs: number;
}

/** What careless clients did and what they heard, by its name. */
export interface TallyCounts {
  readonly did: Readonly<Record<string, number>>;
  readonly heard: Readonly<Record<string, Heard>>;
}

/** Counts what the clients of one kind do and hear. */
export class Tally {
  readonly #did = new Map<string, number>();
  readonly #heard = new Map<string, Heard>();

  did(what: string, times = 1): void {
    this.#did.set(what, (this.#did.get(what) ?? 0) + times);
  }

  /** `waitedMs`: since it was asked for. */
  heard(what: string, waitedMs: number): void {
    const { count, longestMs } = this.#heard.get(what) ?? { count: 0, longestMs: 0 };
    this.#heard.set(what, { count: count + 1, longestMs: Math.max(longestMs, waitedMs) });
  }

  get counts(): TallyCounts {
    return { did: Object.fromEntries(this.#did), heard: Object.fromEntries(this.#heard) };
  }
}
