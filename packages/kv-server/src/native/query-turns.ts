/** Carries out a query, or, where nobody wants its answer any more, ends it otherwise. */
export type RunQuery = (isWanted: boolean) => void;

/**
 * The queries of one client, whose answers may be a thousand times as long as the questions. Each is carried out only when the client has
 * taken most of what there is for it; so answers never fill the memory, however many were asked for at once.
 */
export class QueryTurns {
  readonly #hasRoom: () => boolean;
  #waiting: RunQuery[] = [];
  #isGoingOn = false;
  #isClosed = false;

  /** `hasRoom` says whether there may be another answer. */
  constructor(hasRoom: () => boolean) {
    this.#hasRoom = hasRoom;
  }

  /** Calls `run` when it is its turn. */
  readonly take = (run: RunQuery): void => {
    if (this.#isClosed) run(false);
    else if (this.#waiting.length === 0 && this.#hasRoom()) run(true);
    else this.#waiting.push(run);
  };

  /** The client may have taken something. */
  goOn(): void {
    // An answer may have the client served, which ends up here again.
    if (this.#isGoingOn || this.#waiting.length === 0) return;
    this.#isGoingOn = true;
    let done = 0;
    while (done < this.#waiting.length && this.#hasRoom()) (this.#waiting[done++] as RunQuery)(true);
    this.#waiting = this.#waiting.slice(done);
    this.#isGoingOn = false;
  }

  /** The client is gone. */
  close(): void {
    this.#isClosed = true;
    for (const run of this.#waiting.splice(0)) run(false);
  }
}
