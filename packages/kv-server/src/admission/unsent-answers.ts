import type { Clock } from '@seaworthy/core';

import type { Headroom } from './headroom.ts';

/** Reading the memory of the process costs as much as several requests, so a reading counts for this long. */
const SAMPLE_MS = 10;
/** So much is always allowed, so that a node short of memory still answers. */
const ASSURED_BYTES = 16 * 1_048_576;

/** The sum of the answers that wait for their clients on all connections, which limits for each connection do not bound. */
export class UnsentAnswers {
  /** Each connection adds and subtracts its part. */
  bytes = 0;
  readonly #clock: Clock;
  readonly #headroom: Headroom;
  readonly #store: { readonly heldBytes: number };
  #sampledAt = -Infinity;
  #maxBytes = Infinity;

  constructor(clock: Clock, headroom: Headroom, store: { readonly heldBytes: number }) {
    this.#clock = clock;
    this.#headroom = headroom;
    this.#store = store;
  }

  get isOverLimit(): boolean {
    if (this.bytes <= ASSURED_BYTES) return false;
    const now = this.#clock.monotonicNow();
    if (now >= this.#sampledAt + SAMPLE_MS)
      [this.#sampledAt, this.#maxBytes] = [now, this.#headroom.maxUnsentBytes(this.#store.heldBytes)];
    return this.bytes > this.#maxBytes;
  }
}
