import { ApiError, type ApiErrorCode } from '../shared/api-error.ts';

export type HttpErrorCode = ApiErrorCode;

/** The HTTP status for each error code. `not_leader` becomes a redirect instead if the client asks for one. */
const STATUS: Readonly<Record<HttpErrorCode, number>> = {
  invalid_request: 400,
  unknown_operation: 400,
  future_revision: 400,
  changed_twice: 400,
  unauthenticated: 401,
  permission_denied: 403,
  refused: 403,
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
  store_corrupt: 409,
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

/** The HTTP status for an error code. */
export function statusOf(code: HttpErrorCode): number {
  return STATUS[code];
}

/** A request that is answered with an error. */
export class HttpError extends ApiError {
  override readonly name = 'HttpError';
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;

  constructor(
    code: HttpErrorCode,
    message: string,
    more: { headers?: Record<string, string>; details?: Record<string, unknown>; status?: number } = {},
  ) {
    super(code, message, more);
    this.status = more.status ?? STATUS[code];
    this.headers = { ...(this.status === 503 ? { 'retry-after': '1' } : {}), ...more.headers };
  }

  toResponse(): Response {
    return Response.json(this.body, { status: this.status, headers: this.headers });
  }
}

/** Converts an error to an `HttpError`, with the status and headers that belong to its code. */
export function asHttpError(error: ApiError): HttpError {
  if (error instanceof HttpError) return error;
  const { code, message, details } = error;
  const headers =
    code === 'unauthenticated' ? { 'www-authenticate': 'Basic realm="Seaworthy", charset="UTF-8"' } : {};
  return new HttpError(code, message, { details, headers });
}
