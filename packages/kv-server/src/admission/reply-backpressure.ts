/** Carries out a query, or, where nobody wants its answer any more, ends it otherwise. */
export type RunQuery = (isWanted: boolean) => void;

/**
 * The queries of one client, whose answers may be a thousand times as long as the questions. Each is carried out only when the client has
 * taken most of what there is for it; so answers never fill the memory, however many were asked for at once.
 */
export class ReplyBackpressure {
  readonly #hasCapacity: () => boolean;
  #waiting: RunQuery[] = [];
  /** How many at the beginning of that list have had their turn. */
  #done = 0;
  #isGoingOn = false;
  #isClosed = false;

  /** `hasCapacity` says whether there may be another answer. */
  constructor(hasCapacity: () => boolean) {
    this.#hasCapacity = hasCapacity;
  }

  /** Calls `run` when it is its turn. */
  readonly take = (run: RunQuery): void => {
    if (this.#isClosed) run(false);
    else if (this.#waiting.length === 0 && this.#hasCapacity()) run(true);
    else this.#waiting.push(run);
  };

  /** The client may have taken something. */
  resume(): void {
    // An answer may have the client served, which ends up here again.
    if (this.#isGoingOn || this.#waiting.length === 0) return;
    this.#isGoingOn = true;
    while (this.#done < this.#waiting.length && this.#hasCapacity())
      (this.#waiting[this.#done++] as RunQuery)(true);
    // A slow client lets one go on at a time: to copy the list for each would take quadratic time.
    if (2 * this.#done >= this.#waiting.length) this.#waiting = this.#takeWaiting();
    this.#isGoingOn = false;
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
