import type { ErrorCode, ErrorReply } from '@seaworthy/client/wire';

/**
 * The limit that a request can exceed: the size of an answer, the number of leases, or the size of a watched revision.
 */
export type Limit = 'answer' | 'leases' | 'revision';

/** A refusal as it is represented inside the server. */
export interface LimitRefusal extends ErrorReply {
  /** The limit that was exceeded. It is set if several limits share one error code. */
  readonly limit?: Limit;
}

/** Converts a refusal to the form that snapshots and the native protocol use, which has no `limit`. */
export function withoutLimit({ limit: _limit, ...refusal }: LimitRefusal): ErrorReply {
  return refusal;
}

export type RefusalDetails = Pick<LimitRefusal, 'since' | 'limit'>;

/** The error for a command that was refused and had no effect. Every replica refuses the command in the same way. */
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
