import type { ErrorCode, ErrorReply } from '@seaworthy/client/wire';

/** The size of an answer, the number of leases, or the size of a revision that is watched. */
export type Limit = 'answer' | 'leases' | 'revision';

/** A refusal within the server. */
export interface LimitRefusal extends ErrorReply {
  /** The limit that was exceeded, where several share a code. */
  readonly limit?: Limit;
}

/** A refusal as snapshots and the native protocol have it. */
export function withoutLimit({ limit: _limit, ...refusal }: LimitRefusal): ErrorReply {
  return refusal;
}

export type RefusalDetails = Pick<LimitRefusal, 'since' | 'limit'>;

/** A command was refused and had no effect. Every replica reaches the same result. */
export class Refused extends Error {
  override readonly name = 'Refused';
  readonly code: ErrorCode;
  readonly details: RefusalDetails;

  constructor(code: ErrorCode, message: string, details: RefusalDetails = {}) {
    // The stack trace is never used, so do not capture one.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = stackTraceLimit;
    this.code = code;
    this.details = details;
  }
}
