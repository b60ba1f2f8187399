import type { Clock, LogStore, LogWrite } from '@seaworthy/core';

import { PreloadedLogStore } from '../node/preloaded-log-store.ts';

/** Wraps a log store to measure its write latency and detect stalls. */
export class TimedLogStore extends PreloadedLogStore {
  readonly #clock: Clock;
  /** When the writes that are not durable yet were made, the oldest first; they become durable in order. */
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

  /** The sum of their latencies, in milliseconds; concurrent writes each count in full. */
  get waitedMs(): number {
    return this.#waitedMs;
  }

  /** For how long the oldest write has been waiting, in milliseconds; 0 if none does. */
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
