import type { ErrorCode } from '@seaworthy/client/wire';

import type { Limit } from '../../machine/refused.ts';

/** The gRPC status codes. */
export const GRPC = {
  ok: 0,
  canceled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
  unauthenticated: 16,
} as const;

export type GrpcCode = keyof typeof GRPC;

/** A gRPC error status. */
export class GrpcError extends Error {
  override readonly name = 'GrpcError';
  readonly code: GrpcCode;
  /** The store's error code, if the store refused the request. */
  readonly reason: ErrorCode | null;
  readonly limit: Limit | undefined;

  constructor(code: GrpcCode, message: string, reason: ErrorCode | null = null, limit?: Limit) {
    // Skip the stack trace: it is never read, and clients can cause thousands of these errors.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = stackTraceLimit;
    this.code = code;
    this.reason = reason;
    this.limit = limit;
  }
}

export function deadlineExceeded(): GrpcError {
  return new GrpcError('deadlineExceeded', 'context deadline exceeded');
}

/**
 * The error to send to the client. Any error other than a `GrpcError` is passed to `onInternal` and sent as `internal`.
 */
export function asGrpcError(error: unknown, onInternal: (error: unknown) => void): GrpcError {
  if (error instanceof GrpcError) return error;
  onInternal(error);
  return new GrpcError('internal', 'internal server error; see the log of the server');
}

/** Longer messages are truncated. A message may quote the request, and clients refuse trailers of more than 8 KiB. */
const MAX_MESSAGE_CHARACTERS = 512;

/** Percent-encodes a message for `grpc-message`, and truncates a long one. */
export function encodeMessage(message: string): string {
  const isLong = message.length > MAX_MESSAGE_CHARACTERS;
  let text = '';
  for (const byte of Buffer.from(isLong ? `${message.slice(0, MAX_MESSAGE_CHARACTERS)}...` : message))
    text +=
      byte >= 0x20 && byte < 0x7f && byte !== 0x25
        ? String.fromCharCode(byte)
        : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  // A field value neither begins nor ends with a space (RFC 9113, section 8.2.1).
  return text.replaceAll(/^ | $/g, '%20');
}

/** The error uses the code `unavailable`, after which clients retry, on another server if they know one. */
export function noMemoryForStream(): GrpcError {
  return new GrpcError(
    'unavailable',
    'etcdserver: too many requests: too little memory for another stream (--memory-bytes)',
  );
}
