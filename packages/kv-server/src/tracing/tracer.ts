import type { Clock, Random } from '@seaworthy/core';
import { peekOperation, type Reply, type TraceContext } from '@seaworthy/client/wire';

import type { SpanRecord } from './otlp.ts';
import { SpanExporter } from './span-exporter.ts';

export interface TracingOptions {
  /** The sampling ratio, from 0 to 1, for requests that are not part of a sampled trace. */
  readonly ratio: number;
  /** Sends spans to the collector, as OTLP's `ExportTraceServiceRequest` in JSON. */
  readonly send: (body: string) => Promise<void>;
}

export interface TracerOptions extends TracingOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** The name of this node. */
  readonly node: string;
  readonly onWarning: (message: string) => void;
}

/** Records spans for sampled requests. */
export class Tracer {
  readonly #options: TracerOptions;
  readonly #exporter: SpanExporter;
  /** Time of day at the monotonic time 0. */
  readonly #epochMs: number;
  readonly #contexts = new WeakMap<Uint8Array, TraceContext>();

  constructor(options: TracerOptions) {
    this.#options = options;
    const { clock } = options;
    this.#epochMs = clock.wallNow() - clock.monotonicNow();
    this.#exporter = new SpanExporter(options);
  }

  /**
   * Wraps `respond` to record a span, if the client's trace is sampled or the sampling ratio selects the
   * request.
   */
  follow(
    parent: TraceContext | undefined,
    encoded: Uint8Array,
    respond: (reply: Reply) => void,
  ): (reply: Reply) => void {
    const context = this.#begin(parent);
    if (context === null) return respond;
    const name = `seaworthy ${peekOperation(encoded) ?? 'request'}`;
    const since = this.now;
    this.#contexts.set(encoded, context);
    return (reply) => {
      const refusal = reply.ok ? null : reply.refusal.code;
      this.#add({ ...context, parentSpanId: parent?.spanId ?? null, name, isServer: true, since, refusal });
      respond(reply);
    };
  }

  /** The trace context of a sampled command; undefined for any other. */
  contextOf(encoded: Uint8Array): TraceContext | undefined {
    return this.#contexts.get(encoded);
  }

  /** Records a child span from `since` until now. */
  endPart(name: string, parent: TraceContext, since: number): void {
    const { traceId, spanId: parentSpanId } = parent;
    this.#add({ traceId, spanId: this.#id(2), parentSpanId, name, isServer: false, since, refusal: null });
  }

  get now(): number {
    return this.#options.clock.monotonicNow();
  }

  #begin(parent: TraceContext | undefined): TraceContext | null {
    const { random, ratio } = this.#options;
    if (parent !== undefined) return { traceId: parent.traceId, spanId: this.#id(2) };
    return random.uint32() < ratio * 2 ** 32 ? { traceId: this.#id(4), spanId: this.#id(2) } : null;
  }

  async close(): Promise<void> {
    await this.#exporter.close();
  }

  #add({ since, ...span }: Omit<SpanRecord, 'beganAtMs' | 'endedAtMs'> & { readonly since: number }): void {
    this.#exporter.add({ ...span, beganAtMs: this.#epochMs + since, endedAtMs: this.#epochMs + this.now });
  }

  /** A random id that consists of `words` groups of 8 hexadecimal digits. It is never all zeros. */
  #id(words: number): string {
    const { random } = this.#options;
    const numbers = Array.from({ length: words }, () => random.uint32());
    if (numbers.every((number) => number === 0)) return this.#id(words);
    return numbers.map((number) => number.toString(16).padStart(8, '0')).join('');
  }
}
