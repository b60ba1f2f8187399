import type { ErrorCode, ErrorReply } from '@seaworthy/client/wire';

/** Error codes that the JSON APIs (HTTP and lines) have in addition to those of the native protocol. */
export const API_ERROR_CODES = [
  /** No route has this path. */
  'not_found',
  'method_not_allowed',
  /** The body is neither JSON nor raw bytes. */
  'unsupported_media_type',
  /** A precondition on the key does not hold; nothing was written. */
  'precondition_failed',
  /** The server cannot evaluate a precondition of the write; nothing was written. */
  'unsupported_condition',
  /** A health check failed; the body names it. */
  'not_ready',
  /** There is no such member. */
  'member_not_found',
  /** The remaining members would not form a quorum. */
  'quorum_at_risk',
  /** Another membership change is in progress. */
  'change_in_progress',
  /** The node does not respond at its peer address. */
  'node_unreachable',
  /** The node cannot be added: it has data, belongs to another cluster, or is already a member. */
  'not_joinable',
  /** Another server behind the same address holds the backup; a new connection may reach it. */
  'misdirected',
] as const;

export type ApiErrorCode = ErrorCode | (typeof API_ERROR_CODES)[number];

const RETRYABLE: ReadonlySet<ApiErrorCode> = new Set<ApiErrorCode>([
  'not_leader',
  'busy',
  'shutting_down',
  'upgrade_incomplete',
  'not_ready',
  'change_in_progress',
  'misdirected',
]);

const MAX_MESSAGE = 500;

/** An error that a JSON API sends to its client. The HTTP API adds a status and headers: see `HttpError`. */
export class ApiError extends Error {
  override readonly name: string = 'ApiError';
  readonly code: ApiErrorCode;
  readonly retryable: boolean;
  readonly details: Readonly<Record<string, unknown>>;

  constructor(code: ApiErrorCode, message: string, more: { details?: Record<string, unknown> } = {}) {
    // Skip the stack trace. It is never read, capturing it takes longer than sending the reply, and thousands of errors
    // may be due at once.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    // Truncate the message, which may quote a long request.
    super(message.length > MAX_MESSAGE ? `${message.slice(0, MAX_MESSAGE)}…` : message);
    Error.stackTraceLimit = stackTraceLimit;
    this.code = code;
    this.retryable = RETRYABLE.has(code);
    this.details = more.details ?? {};
  }

  get body(): Readonly<Record<string, unknown>> {
    return { error: this.message, code: this.code, retryable: this.retryable, ...this.details };
  }
}

/** The error for a request that the service refused. */
export function apiErrorOf({ code, message, leader, leaderUrl, since }: ErrorReply): ApiError {
  if (code === 'not_leader') return new ApiError(code, message, { details: { leader, leaderUrl } });
  return new ApiError(code, message, since === undefined ? {} : { details: { since } });
}
