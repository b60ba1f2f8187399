import type { Clock } from '@seaworthy/core';

type Submit = (done: () => void) => void;

/** A write's place among those of its connection. */
export interface Turn {
  /** Runs `submit` after the earlier writes. `submit` must call `done` when the write is answered. */
  readonly take: (submit: Submit) => void;
  /** Gives up the place, because the write was refused. */
  readonly leave: () => void;
}

interface Place {
  /** Undefined while the interceptors decide, and null if they have refused. */
  submit?: Submit | null;
}

/**
 * Submits the writes of one connection in the order of their arrival, although their interceptors take different
 * times. The service keeps the order only within a batch, because a later batch may take a faster lane. So a write
 * that had to wait here also waits until the batch before it is answered.
 */
export class WriteOrder {
  readonly #clock: Clock;
  readonly #together: (hand: () => void) => void;
  readonly #places: Place[] = [];
  #unanswered = 0;
  #isFlushDue = false;

  /** `together` makes one batch of the writes that its argument submits. */
  constructor(clock: Clock, together: (hand: () => void) => void) {
    this.#clock = clock;
    this.#together = together;
  }

  /** Calls `decide` with the next place. A write that is allowed within that call, and is first, stays in its batch. */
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
    if (submit === undefined) throw new Error('a write is submitted before its interceptors have decided');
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
