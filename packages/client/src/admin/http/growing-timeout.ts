import type { ClientClock } from '../../system/ports.ts';

/** The maximum timeout of an attempt. A longer timeout would only delay trying the next server. */
const MAX_MS = 60_000;

/**
 * Chooses the timeouts for the attempts of one call. A short timeout quickly skips a server that hangs, but may be too
 * short for any answer on a slow link. Each attempt therefore gets twice the longest timeout that has expired so far.
 * The exception is the third attempt, which gets the short timeout again, so that four attempts fit into the call's
 * default timeout.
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
