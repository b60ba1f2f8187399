/** A request's position in a sampled trace (W3C Trace Context); both ids are hexadecimal. */
export interface TraceContext {
  /** 32 digits. */
  readonly traceId: string;
  /** The parent span; 16 digits. */
  readonly spanId: string;
}

/** @internal The size of one encoded context. */
export const TRACE_BYTES = 24;
const TRACE_ID_BYTES = 16;
const SAMPLED = 1;

export function encodeTrace({ traceId, spanId }: TraceContext): Uint8Array {
  const digits = `${traceId}${spanId}`;
  return Uint8Array.from({ length: TRACE_BYTES }, (_, at) =>
    Number.parseInt(digits.slice(at * 2, at * 2 + 2), 16),
  );
}

/** @internal Reads a context that begins at `at`. */
export function decodeTrace(bytes: Uint8Array, at = 0): TraceContext {
  const hex = (from: number, to: number): string =>
    Array.from(bytes.subarray(at + from, at + to), (byte) => byte.toString(16).padStart(2, '0')).join('');
  return { traceId: hex(0, TRACE_ID_BYTES), spanId: hex(TRACE_ID_BYTES, TRACE_BYTES) };
}

/**
 * Parses a `traceparent` header; undefined if it is missing or invalid, or the trace is not
 * sampled.
 *
 * @internal
 */
export function traceIn(header: string | undefined): TraceContext | undefined {
  // There is no version ff, and only versions after 00 may have further fields.
  const match = /^(?!ff|00.{54})[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(?:-|$)/.exec(
    header ?? '',
  );
  const [, traceId = '', spanId = '', flags = '0'] = match ?? [];
  const isRecorded = (Number.parseInt(flags, 16) & SAMPLED) !== 0;
  return isRecorded && /[^0]/.test(traceId) && /[^0]/.test(spanId) ? { traceId, spanId } : undefined;
}
