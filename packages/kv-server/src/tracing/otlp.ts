import { z } from 'zod';

import { VERSION } from '../version.ts';

/** A span that has ended. */
export interface SpanRecord {
  readonly traceId: string;
  readonly spanId: string;
  /** Null for the root span of a trace. */
  readonly parentSpanId: string | null;
  readonly name: string;
  /** Whether the span represents a whole request, rather than a part of a request. */
  readonly isServer: boolean;
  /** In milliseconds since 1970. */
  readonly beganAtMs: number;
  readonly endedAtMs: number;
  /** Why the request was refused. */
  readonly refusal: string | null;
}

const [INTERNAL, SERVER] = [1, 2];
const ERROR = 2;
const MICROS_PER_MS = 1_000;

/**
 * Encodes a node's spans as OTLP JSON: ids in hexadecimal, enumerations as numbers, 64-bit times as strings.
 */
export function otlpOf(node: string, spans: readonly SpanRecord[]): string {
  const resource = {
    attributes: [
      attribute('service.name', 'seaworthy'),
      attribute('service.version', VERSION),
      attribute('service.instance.id', node),
    ],
  };
  const scopeSpans = [{ scope: { name: 'seaworthy-server', version: VERSION }, spans: spans.map(spanOf) }];
  return JSON.stringify({ resourceSpans: [{ resource, scopeSpans }] });
}

function spanOf(span: SpanRecord): object {
  const { traceId, spanId, parentSpanId, name, isServer, beganAtMs, endedAtMs, refusal } = span;
  return {
    traceId,
    spanId,
    ...(parentSpanId === null ? {} : { parentSpanId }),
    name,
    kind: isServer ? SERVER : INTERNAL,
    startTimeUnixNano: nanosOf(beganAtMs),
    endTimeUnixNano: nanosOf(endedAtMs),
    ...(refusal === null
      ? {}
      : { attributes: [attribute('error.type', refusal)], status: { code: ERROR, message: refusal } }),
  };
}

/** Formats a time as a string of nanoseconds, because a double cannot hold the nanoseconds since 1970 exactly. */
function nanosOf(ms: number): string {
  return `${Math.round(ms * MICROS_PER_MS)}000`;
}

function attribute(key: string, stringValue: string): object {
  return { key, value: { stringValue } };
}

const TIMEOUT_MS = 5_000;

const TRACES_PATH = '/v1/traces';

/** The statuses after which OTLP asks for another attempt. It forbids one after any other. */
const RETRYABLE: ReadonlySet<number> = new Set([429, 502, 503, 504]);
const MAX_MESSAGE_LENGTH = 500;

/** The collector did not take the spans, and they should be sent again. */
export class CollectorUnavailable extends Error {
  /** The `Retry-After` header, in seconds or as a date. */
  readonly retryAfter: string | null;

  constructor(message: string, retryAfter: string | null) {
    super(message);
    this.retryAfter = retryAfter;
  }
}

/** The collector took the request, but rejected some of its spans or has a warning. */
export class PartialSuccess extends Error {}

const partialAnswer = z.object({
  partialSuccess: z.object({
    rejectedSpans: z.coerce.number().nullish(),
    errorMessage: z.string().nullish(),
  }),
});

/**
 * Returns a function that sends spans to a collector. `url` is the collector's base URL, such as
 * http://collector:4318/otlp, or its full URL for traces.
 */
export function sendTo(url: string): (body: string) => Promise<void> {
  const target = new URL(url);
  const base = target.pathname.replace(/\/+$/, '');
  target.pathname = base.endsWith(TRACES_PATH) ? base : `${base}${TRACES_PATH}`;
  // Leave the query string out of messages, because it may hold a token.
  const shown = `${target.origin}${target.pathname}`;
  return async (body) => {
    const headers = { 'content-type': 'application/json' };
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const response = await fetch(target, { method: 'POST', headers, body, signal }).catch((error: Error) => {
      const { message } = error.cause instanceof Error && error.cause.message !== '' ? error.cause : error;
      throw new CollectorUnavailable(`${shown} does not answer: ${message}`, null);
    });
    // The status decides, so a body that is cut off or is not JSON does no harm.
    const answer: unknown = await response.json().catch(() => null);
    const failure = `${shown} answers with status ${response.status}`;
    if (RETRYABLE.has(response.status))
      throw new CollectorUnavailable(failure, response.headers.get('retry-after'));
    if (!response.ok) throw new Error(failure);
    const { rejectedSpans, errorMessage } = partialAnswer.safeParse(answer).data?.partialSuccess ?? {};
    const reason = errorMessage ? `: ${JSON.stringify(errorMessage.slice(0, MAX_MESSAGE_LENGTH))}` : '';
    if (rejectedSpans)
      throw new PartialSuccess(`${shown} has rejected ${rejectedSpans} of the spans${reason}`);
    if (reason !== '') throw new PartialSuccess(`${shown} has taken the spans with a warning${reason}`);
  };
}
