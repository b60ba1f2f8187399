import type { Clock, LogStore, LogWrite } from '@seaworthy/core';

import { PreloadedLogStore } from '../node/preloaded-log-store.ts';

/** Wraps a log store to measure its write latency and detect stalls. */
export class TimedLogStore extends PreloadedLogStore {
  readonly #clock: Clock;
  /** The start times of the writes that are not durable yet, oldest first. Writes become durable in this order. */
  readonly #pending: number[] = [];
  #writes = 0;
  #waitedMs = 0;

  constructor(store: LogStore, clock: Clock) {
    super(store);
    this.#clock = clock;
  }

  /** Writes that became durable. */
  get writes(): number {
    return this.#writes;
  }

  /** The total latency of the durable writes, in milliseconds. Concurrent writes each count in full. */
  get waitedMs(): number {
    return this.#waitedMs;
  }

  /** How long the oldest pending write has been waiting, in milliseconds, or 0 if no write is pending. */
  get stalledMs(): number {
    const [oldest] = this.#pending;
    return oldest === undefined ? 0 : this.#clock.monotonicNow() - oldest;
  }

  override append(write: LogWrite): Promise<void> {
    this.#pending.push(this.#clock.monotonicNow());
    const durable = super.append(write);
    // The caller handles a failure. A failed write never becomes durable, so it stays the oldest.
    durable.then(() => this.#onDurable()).catch(() => undefined);
    return durable;
  }

  #onDurable(): void {
    const since = this.#pending.shift() ?? 0;
    this.#writes++;
    this.#waitedMs += this.#clock.monotonicNow() - since;
  }
}
