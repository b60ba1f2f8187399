import type { Clock } from '@seaworthy/core';

/** A client that cannot reach the leader reconnects within this time. */
const RECONNECT_MS = 10_000;

/**
 * The addresses of clients that were recently redirected to the leader. A client need not implement the frame that
 * requests forwarding. If a client reconnects soon after a redirect, the server assumes that it could not reach the
 * leader, and forwards its writes.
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

  /** Whether a client at this address was redirected recently. */
  has(address: string): boolean {
    this.forget();
    return this.#since.has(address);
  }

  /** Removes expired entries. */
  forget(): void {
    const now = this.#clock.monotonicNow();
    for (const [address, since] of this.#since) if (now - since > RECONNECT_MS) this.#since.delete(address);
  }
}
