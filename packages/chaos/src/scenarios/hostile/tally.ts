/** How often something was heard, and how long whoever heard it had waited at most. */
export interface ResponseCount {
  readonly count: number;
  readonly longestMs: number;
}

/** What careless clients did and what they heard, by its name. */
export interface TallyCounts {
  readonly did: Readonly<Record<string, number>>;
  readonly heard: Readonly<Record<string, ResponseCount>>;
}

/** Counts what the clients of one kind do and hear. */
export class Tally {
  readonly #actions = new Map<string, number>();
  readonly #responses = new Map<string, ResponseCount>();

  count(what: string, times = 1): void {
    this.#actions.set(what, (this.#actions.get(what) ?? 0) + times);
  }

  /** `waitedMs`: since it was asked for. */
  received(what: string, waitedMs: number): void {
    const { count, longestMs } = this.#responses.get(what) ?? { count: 0, longestMs: 0 };
    this.#responses.set(what, { count: count + 1, longestMs: Math.max(longestMs, waitedMs) });
  }

  get counts(): TallyCounts {
    return { did: Object.fromEntries(this.#actions), heard: Object.fromEntries(this.#responses) };
  }
}
