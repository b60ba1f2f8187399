import type { Clock, LogStore, LogWrite } from '@seaworthy/core';
import { TimedLogStore } from '@seaworthy/replica/internal';

import { tracesIn } from '../machine/entries/traces.ts';
import type { Tracer } from '../tracing/tracer.ts';

/** A log store that measures its latency, and also records in traces the writes of traced entries. */
export class MonitoredLogStore extends TimedLogStore {
  readonly #tracer: Tracer | null;

  constructor(store: LogStore, clock: Clock, tracer: Tracer | null = null) {
    super(store, clock);
    this.#tracer = tracer;
  }

  override append(write: LogWrite): Promise<void> {
    const durable = super.append(write);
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
}
