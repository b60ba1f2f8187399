import type { Clock, Entry, LogIndex, LogPosition, LogStore, LogWrite, StoredLog } from '@seaworthy/core';

import { tracesIn } from '../machine/entries/traces.ts';
import type { Tracer } from '../tracing/tracer.ts';

/** Wraps a log store to measure its write latency and detect stalls. */
export class MonitoredLogStore implements LogStore {
  readonly #store: LogStore;
  readonly #clock: Clock;
  readonly #tracer: Tracer | null;
  /** When the writes that are not durable yet were made, the oldest first; they become durable in order. */
  readonly #pending: number[] = [];
  #loaded: Promise<StoredLog> | null = null;
  #writes = 0;
  #waitedMs = 0;

  /** `tracer` records the writes of entries that belong to traces. */
  constructor(store: LogStore, clock: Clock, tracer: Tracer | null = null) {
    this.#store = store;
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

  /** Loads the log before the node starts; the node's `load` then reuses the result. */
  preload(omitThrough: LogIndex): Promise<StoredLog> {
    this.#loaded = this.#store.load(omitThrough);
    return this.#loaded;
  }

  load(omitThrough?: LogIndex): Promise<StoredLog> {
    const loaded = this.#loaded ?? this.#store.load(omitThrough);
    this.#loaded = null;
    return loaded;
  }

  read(from: LogIndex, through: LogIndex, maxBytes: number): Promise<readonly Entry[] | null> {
    return this.#store.read(from, through, maxBytes);
  }

  append(write: LogWrite): Promise<void> {
    this.#pending.push(this.#clock.monotonicNow());
    const durable = this.#store.append(write);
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

  compact(through: LogPosition): Promise<void> {
    return this.#store.compact(through);
  }

  reset(base: LogPosition): Promise<void> {
    return this.#store.reset(base);
  }

  isSpaceLow(): boolean {
    return this.#store.isSpaceLow?.() ?? false;
  }

  close(): Promise<void> {
    return this.#store.close();
  }

  #onDurable(): void {
    const since = this.#pending.shift() ?? 0;
    this.#writes++;
    this.#waitedMs += this.#clock.monotonicNow() - since;
  }
}
