import type { ErrorCode } from '@seaworthy/client/wire';

/** A command was refused and had no effect. Every replica reaches the same result. */
export class Refused extends Error {
  override readonly name = 'Refused';
  readonly code: ErrorCode;
  /** With `compacted`: the first revision that can still be read. */
  readonly since: number | undefined;

  constructor(code: ErrorCode, message: string, since?: number) {
    // The stack trace is never used, so do not capture one.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = stackTraceLimit;
    this.code = code;
    this.since = since;
  }
}
