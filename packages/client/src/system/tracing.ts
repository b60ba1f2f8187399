import type { TraceContext } from '../wire/index.ts';

/**
 * The part of an OpenTelemetry tracer that this library uses, as returned by `trace.getTracer(…)`
 * of `@opentelemetry/api`.
 */
export interface ClientTracer {
  startSpan(name: string, options?: { kind?: number; attributes?: Record<string, string> }): ClientSpan;
}

export interface ClientSpan {
  spanContext(): { readonly traceId: string; readonly spanId: string; readonly traceFlags: number };
  setStatus(status: { code: number; message?: string }): unknown;
  end(): unknown;
}

/** `SpanKind.CLIENT` and `SpanStatusCode.ERROR`. */
const CLIENT = 2;
const ERROR = 2;
const SAMPLED = 1;

/**
 * Records a span for a call until it is settled. Returns the context to send to servers; undefined
 * if the span is not sampled.
 */
export function traceCall(
  tracer: ClientTracer,
  op: string,
  settled: Promise<unknown>,
): TraceContext | undefined {
  const span = tracer.startSpan(`seaworthy ${op}`, {
    kind: CLIENT,
    attributes: { 'db.system.name': 'seaworthy', 'db.operation.name': op },
  });
  settled.then(
    () => span.end(),
    (error: unknown) => {
      span.setStatus({ code: ERROR, message: error instanceof Error ? error.message : String(error) });
      span.end();
    },
  );
  const { traceId, spanId, traceFlags } = span.spanContext();
  return (traceFlags & SAMPLED) === 0 ? undefined : { traceId, spanId };
}
