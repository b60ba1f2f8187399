import type { Clock, LogStore, LogWrite } from '@seaworthy/core';
import { PreloadedLogStore } from '@seaworthy/replica/internal';

import { tracesIn } from '../machine/entries/traces.ts';
import type { Tracer } from '../tracing/tracer.ts';

/** Wraps a log store to measure its write latency and detect stalls. */
export class MonitoredLogStore extends PreloadedLogStore {
  readonly #clock: Clock;
  readonly #tracer: Tracer | null;
  /** When the writes that are not durable yet were made, the oldest first; they become durable in order. */
  readonly #pending: number[] = [];
  #writes = 0;
  #waitedMs = 0;

  /** `tracer` records the writes of entries that belong to traces. */
  constructor(store: LogStore, clock: Clock, tracer: Tracer | null = null) {
    super(store);
    this.#clock = clock;
    this.#tracer = tracer;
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
    if (this.#tracer !== null) this.#trace(this.#tracer, write, durable);
    return durable;
  }

  #trace(tracer: Tracer, { entries }: LogWrite, durable: Promise<void>): void {
    const contexts = entries.flatMap(({ data }) => tracesIn(data));
    if (contexts.length === 0) return;
    const since = tracer.now;
    durable
      .then(() => {
        for (const context of contexts) tracer.endPart('write to the log', context, since);
      })
      .catch(() => undefined);
  }

  #onDurable(): void {
    const since = this.#pending.shift() ?? 0;
    this.#writes++;
    this.#waitedMs += this.#clock.monotonicNow() - since;
  }
}
