/** The error codes of the native protocol. */
export const ERROR_CODES = [
  /** This server does not lead; nothing was done. */
  'not_leader',
  /** The command may or may not take effect, now or later. */
  'outcome_unknown',
  /** The session is not, or no longer, known; the command had no effect. */
  'session_expired',
  /** The server is overloaded; nothing was done. */
  'busy',
  /** The server is stopping; nothing was done. */
  'shutting_down',
  /** The request is malformed. */
  'invalid_request',
  'unknown_operation',
  'key_too_long',
  'value_too_large',
  'frame_too_large',
  /** Not every member of the cluster supports this request yet; nothing was done. */
  'upgrade_incomplete',
  /** That revision was compacted; the error's `since` is the first one that is still available. */
  'compacted',
  /** The store has not reached that revision. */
  'future_revision',
  /** There is no such lease, or it has ended. */
  'lease_not_found',
  'lease_exists',
  /** There is no such key. */
  'key_not_found',
  /** The value is not a whole number in decimal. */
  'not_a_number',
  'number_too_large',
  /** A transaction changes one key twice. */
  'changed_twice',
  /** A transaction has too many parts, changes too much data, or returns too much data. */
  'transaction_too_large',
  /** The store is full; only requests that add no data are accepted. */
  'quota_exceeded',
  /** The credentials are missing, invalid or expired; nothing was done. */
  'unauthenticated',
  /** The user lacks the permission; nothing was done. */
  'permission_denied',
  /** There is no such user, role or token. */
  'user_not_found',
  'role_not_found',
  'token_not_found',
  /** The user or role to be created exists already. */
  'already_exists',
  /** While access control is on, at least one user must be able to change its settings. */
  'root_required',
  /** An operator has activated the alarm CORRUPT, which refuses all changes; nothing was done. */
  'store_corrupt',
  /** An interceptor refused the request, or failed before passing the request on; nothing was done. */
  'refused',
  /** The server failed unexpectedly. */
  'internal',
] as const;

/** A stable error code; its meaning never changes. */
export type ErrorCode = (typeof ERROR_CODES)[number];

/** The codes which mean that nothing happened, and that the same request may succeed later or at another server. */
const RETRYABLE: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'not_leader',
  'busy',
  'shutting_down',
  'upgrade_incomplete',
]);

export function isRetryable(code: ErrorCode): boolean {
  return RETRYABLE.has(code);
}

/** Bytes that violate the protocol. */
export class WireError extends Error {
  override readonly name = 'WireError';
  readonly code: ErrorCode;
  readonly retryable = false;

  constructor(code: ErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}
