import type { ErrorCode } from '@seaworthy/client/wire';

/** What a call came to, as every client of gRPC knows it. */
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

/** Why a call was not carried out. */
export class GrpcError extends Error {
  override readonly name = 'GrpcError';
  readonly code: GrpcCode;
  /** What the store calls it, where that refused it. */
  readonly reason: ErrorCode | null;

  constructor(code: GrpcCode, message: string, reason: ErrorCode | null = null) {
    // Nobody reads where it came from, and clients cause thousands of them.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = stackTraceLimit;
    this.code = code;
    this.reason = reason;
  }
}

export function deadlineExceeded(): GrpcError {
  return new GrpcError('deadlineExceeded', 'context deadline exceeded');
}

/** What a client hears of any error. `onInternal` is called with one that no client caused. */
export function asGrpcError(error: unknown, onInternal: (error: unknown) => void): GrpcError {
  if (error instanceof GrpcError) return error;
  onInternal(error);
  return new GrpcError('internal', 'internal server error; see the log of the server');
}

/** Clients refuse trailers of more than 8 KiB, and a message may quote the request. */
const MAX_MESSAGE_CHARACTERS = 512;

/** A message as it stands in a header: whatever is not plain ASCII as the UTF-8 that it is. */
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
