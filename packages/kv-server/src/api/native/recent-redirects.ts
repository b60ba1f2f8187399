import type { Clock } from '@seaworthy/core';

/** A client that cannot reach the leader is back sooner than this. */
const BACK_WITHIN_MS = 10_000;

/**
 * Where the clients came from that were sent to the leader a moment ago. Those of the first release do not ask for their writes
 * to be passed on; but who comes back could not go where it was sent.
 */
export class RecentRedirects {
  readonly #clock: Clock;
  readonly #since = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(address: string): void {
    this.#since.set(address, this.#clock.monotonicNow());
  }

  /** Whether a client that connects from there now is likely to be back. */
  has(address: string): boolean {
    this.forget();
    return this.#since.has(address);
  }

  /** Forgets those who stayed away. */
  forget(): void {
    const now = this.#clock.monotonicNow();
    for (const [address, since] of this.#since) if (now - since > BACK_WITHIN_MS) this.#since.delete(address);
  }
}
