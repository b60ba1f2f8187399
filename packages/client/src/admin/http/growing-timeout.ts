import type { ClientClock } from '../../system/ports.ts';

/** A longer attempt only delays the next server. */
const MAX_MS = 60_000;

/**
 * The timeouts of the attempts of one call. A short timeout skips a server that hangs, but on a slow link it may be too
 * short for any answer. So each attempt gets twice the longest timeout that has failed. Only the third attempt is short
 * again, so that four attempts fit into the default timeout.
 */
export class GrowingTimeout {
  readonly #clock: ClientClock;
  readonly #shortMs: number;
  #longMs: number;
  #timeouts = 0;

  constructor(clock: ClientClock, firstMs: number) {
    this.#clock = clock;
    this.#shortMs = this.#longMs = firstMs;
  }

  async run<Result>(attempt: (timeoutMs: number) => Promise<Result>): Promise<Result> {
    const timeoutMs = this.#timeouts === 2 ? this.#shortMs : this.#longMs;
    const began = this.#clock.monotonicNow();
    try {
      return await attempt(timeoutMs);
    } catch (error) {
      const tookMs = this.#clock.monotonicNow() - began;
      this.#longMs = Math.max(this.#longMs, Math.min(2 * tookMs, MAX_MS));
      if (tookMs > timeoutMs / 2) this.#timeouts++;
      throw error;
    }
  }
}
