import type { Clock } from '@seaworthy/core';

type Submit = (done: () => void) => void;

/** A request's place in the order of its connection's requests. */
export interface Turn {
  /** Runs `submit` after the earlier requests. `submit` must call `done` when the request is answered. */
  readonly take: (submit: Submit) => void;
  /** Gives up the place, because the request was refused. */
  readonly leave: () => void;
}

interface Place {
  /**
   * The function that submits the request. It is undefined while the interceptors decide, and null if they have refused
   * the request.
   */
  submit?: Submit | null;
}

/**
 * Submits the requests of one connection in the order of their arrival, even if their interceptors take different amounts
 * of time. The service preserves the order only within a batch, because a later batch may take a faster lane. A request
 * that had to wait here therefore also waits until the previous batch has been answered.
 */
export class RequestOrder {
  readonly #clock: Clock;
  readonly #together: (hand: () => void) => void;
  readonly #places: Place[] = [];
  #unanswered = 0;
  #isFlushDue = false;

  /** `together` calls its argument, and combines the requests that the argument submits into one batch. */
  constructor(clock: Clock, together: (hand: () => void) => void) {
    this.#clock = clock;
    this.#together = together;
  }

  /**
   * Calls `decide` with the next place in the order. If no earlier request is waiting and the request is allowed
   * synchronously, it is submitted at once, as part of its original batch.
   */
  enter(decide: (turn: Turn) => void): void {
    const place: Place = {};
    let isImmediate = this.#places.push(place) === 1;
    const settle = (submit: Submit | null): void => {
      place.submit = submit;
      if (!isImmediate) return this.#flushSoon();
      this.#places.shift();
      this.#submit(place);
    };
    decide({ take: settle, leave: () => settle(null) });
    isImmediate = false;
  }

  #submit({ submit }: Place): void {
    if (submit === undefined) throw new Error('a request is submitted before its interceptors have decided');
    if (submit === null) return;
    this.#unanswered++;
    submit(() => {
      this.#unanswered--;
      this.#flushSoon();
    });
  }

  #flushSoon(): void {
    if (this.#isFlushDue || this.#unanswered > 0 || this.#places[0]?.submit === undefined) return;
    this.#isFlushDue = true;
    this.#clock.defer(() => {
      this.#isFlushDue = false;
      const undecided = this.#places.findIndex(({ submit }) => submit === undefined);
      const ready = this.#places.splice(0, undecided === -1 ? Infinity : undecided);
      this.#together(() => ready.forEach((place) => this.#submit(place)));
    });
  }
}
