/** How often a response occurred, and its longest latency. */
export interface ResponseCount {
  readonly count: number;
  readonly longestMs: number;
}

/** The counts of the clients' actions (`did`) and of their responses (`heard`), by label. */
export interface TallyCounts {
  readonly did: Readonly<Record<string, number>>;
  readonly heard: Readonly<Record<string, ResponseCount>>;
}

/** Counts the actions and responses of the clients of one kind. */
export class Tally {
  readonly #actions = new Map<string, number>();
  readonly #responses = new Map<string, ResponseCount>();

  count(what: string, times = 1): void {
    this.#actions.set(what, (this.#actions.get(what) ?? 0) + times);
  }

  /** `waitedMs`: the time since the request was sent. */
  received(what: string, waitedMs: number): void {
    const { count, longestMs } = this.#responses.get(what) ?? { count: 0, longestMs: 0 };
    this.#responses.set(what, { count: count + 1, longestMs: Math.max(longestMs, waitedMs) });
  }

  get counts(): TallyCounts {
    return { did: Object.fromEntries(this.#actions), heard: Object.fromEntries(this.#responses) };
  }
}
