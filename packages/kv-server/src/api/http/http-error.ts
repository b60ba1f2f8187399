import type { ErrorCode } from '@seaworthy/client/wire';

/** Codes of this door alone, next to those of the wire. */
export const HTTP_ERROR_CODES = [
  /** There is nothing at this path. */
  'not_found',
  'method_not_allowed',
  /** The body is neither JSON nor raw bytes. */
  'unsupported_media_type',
  /** The write demanded something of the key that is not so; nothing was done. */
  'precondition_failed',
  /** The write demanded something that cannot be kept; nothing was done. */
  'unsupported_condition',
  /** A check failed; the body names it. */
  'not_ready',
  /** There is no such member. */
  'member_not_found',
  /** The members that were left could not decide anything. */
  'quorum_at_risk',
  /** Another change of the members is not over. */
  'change_in_progress',
  /** Nobody answers where the node that is to be added was said to be. */
  'node_unreachable',
  /** That node cannot be added: it has data, belongs elsewhere, or is a member already. */
  'not_joinable',
  /** Another server behind the same address holds the backup; a new connection may reach it. */
  'misdirected',
] as const;

export type HttpErrorCode = ErrorCode | (typeof HTTP_ERROR_CODES)[number];

/** The status that goes with a code; `not_leader` redirects instead where the leader's address is known. */
const STATUS: Readonly<Record<HttpErrorCode, number>> = {
  invalid_request: 400,
  unknown_operation: 400,
  future_revision: 400,
  changed_twice: 400,
  unauthenticated: 401,
  permission_denied: 403,
  key_not_found: 404,
  user_not_found: 404,
  role_not_found: 404,
  token_not_found: 404,
  not_found: 404,
  member_not_found: 404,
  lease_not_found: 404,
  method_not_allowed: 405,
  quorum_at_risk: 409,
  change_in_progress: 409,
  node_unreachable: 409,
  not_joinable: 409,
  lease_exists: 409,
  already_exists: 409,
  root_required: 409,
  not_a_number: 409,
  number_too_large: 409,
  session_expired: 410,
  compacted: 410,
  precondition_failed: 412,
  value_too_large: 413,
  frame_too_large: 413,
  transaction_too_large: 413,
  key_too_long: 414,
  unsupported_media_type: 415,
  misdirected: 421,
  internal: 500,
  unsupported_condition: 501,
  not_leader: 503,
  busy: 503,
  shutting_down: 503,
  upgrade_incomplete: 503,
  not_ready: 503,
  outcome_unknown: 504,
  quota_exceeded: 507,
};

/** The status of an answer with this code. */
export function statusOf(code: HttpErrorCode): number {
  return STATUS[code];
}

const RETRYABLE: ReadonlySet<HttpErrorCode> = new Set<HttpErrorCode>([
  'not_leader',
  'busy',
  'shutting_down',
  'upgrade_incomplete',
  'not_ready',
  'change_in_progress',
  'misdirected',
]);

const MAX_MESSAGE = 500;

/** A request that is answered with an error. */
export class HttpError extends Error {
  override readonly name = 'HttpError';
  readonly code: HttpErrorCode;
  readonly status: number;
  readonly retryable: boolean;
  readonly headers: Readonly<Record<string, string>>;
  readonly details: Readonly<Record<string, unknown>>;

  constructor(
    code: HttpErrorCode,
    message: string,
    more: { headers?: Record<string, string>; details?: Record<string, unknown>; status?: number } = {},
  ) {
    // Nobody reads where it came from, and to find out takes longer than the answer; thousands may be due at once.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    // What a client sent may be in it, and be long.
    super(message.length > MAX_MESSAGE ? `${message.slice(0, MAX_MESSAGE)}…` : message);
    Error.stackTraceLimit = stackTraceLimit;
    this.code = code;
    this.status = more.status ?? STATUS[code];
    this.retryable = RETRYABLE.has(code);
    this.headers = { ...(this.status === 503 ? { 'retry-after': '1' } : {}), ...more.headers };
    this.details = more.details ?? {};
  }

  get body(): Readonly<Record<string, unknown>> {
    return { error: this.message, code: this.code, retryable: this.retryable, ...this.details };
  }

  toResponse(): Response {
    return Response.json(this.body, { status: this.status, headers: this.headers });
  }
}
