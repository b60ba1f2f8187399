import type { ErrorCode, ErrorReply } from '@seaworthy/client/wire';

import type { Limit, LimitRefusal } from '../../machine/refused.ts';
import { AWAITS_ACCESS, AWAITS_ROOT, isUndecided, RECOVERING } from '../../service/refusals.ts';
import { GrpcError, type GrpcCode } from '../grpc/status.ts';

/** An error with etcd's message. Clients compare these texts exactly, so they must not change. */
export function etcdError(code: GrpcCode, text: string, reason?: ErrorCode, limit?: Limit): GrpcError {
  return new GrpcError(code, `etcdserver: ${text}`, reason, limit);
}

/** etcd's status and message for this store's error codes. Other errors keep their own message. */
const TEXTS: Readonly<Partial<Record<ErrorCode, readonly [code: GrpcCode, text: string]>>> = {
  outcome_unknown: ['unavailable', 'request timed out'],
  busy: ['resourceExhausted', 'too many requests'],
  shutting_down: ['unavailable', 'server stopped'],
  upgrade_incomplete: ['failedPrecondition', 'not capable'],
  compacted: ['outOfRange', 'mvcc: required revision has been compacted'],
  future_revision: ['outOfRange', 'mvcc: required revision is a future revision'],
  lease_not_found: ['notFound', 'requested lease not found'],
  lease_exists: ['failedPrecondition', 'lease already exists'],
  changed_twice: ['invalidArgument', 'duplicate key given in txn request'],
  transaction_too_large: ['invalidArgument', 'too many operations in txn request'],
  quota_exceeded: ['resourceExhausted', 'mvcc: database space exceeded'],
  store_corrupt: ['dataLoss', 'corrupt cluster'],
  key_not_found: ['invalidArgument', 'key not found'],
  key_too_long: ['invalidArgument', 'request is too large'],
  value_too_large: ['invalidArgument', 'request is too large'],
  frame_too_large: ['invalidArgument', 'request is too large'],
  permission_denied: ['permissionDenied', 'permission denied'],
  unauthenticated: ['unauthenticated', 'invalid auth token'],
  user_not_found: ['failedPrecondition', 'user name not found'],
  role_not_found: ['failedPrecondition', 'role name not found'],
  root_required: ['invalidArgument', 'invalid auth management'],
};

/** The error message for a key that is `bytes` long, when at most `most` bytes are allowed. */
export function keyTooLong(bytes: number, most: number): string {
  return `etcdserver: request is too large${detailOf('key_too_long', `the key has ${bytes} bytes; the maximum is ${most} (--max-key-bytes)`)}`;
}

/**
 * Adds an explanation to the errors for limits that etcd does not have. etcd never sends these errors, so no client
 * relies on their text.
 */
function detailOf(code: ErrorCode, message: string, limit?: Limit): string {
  const isOurs = code === 'key_too_long' || code === 'transaction_too_large' || limit === 'leases';
  return isOurs ? `: ${message}` : '';
}

/**
 * The error code under which etcd's API handles a refusal. A starting server refuses with `busy`. That code is
 * replaced, because etcd's clients would mistake it for overload and would not retry.
 */
export function codeOf(refusal: ErrorReply): ErrorCode {
  if (refusal === RECOVERING) return 'not_leader';
  return refusal === AWAITS_ROOT || refusal === AWAITS_ACCESS ? 'upgrade_incomplete' : refusal.code;
}

/** Whether the same call may succeed soon, here or on another server. */
export function isTemporary(error: unknown): boolean {
  return (
    error instanceof GrpcError && (error.code === 'unavailable' || error.reason === 'upgrade_incomplete')
  );
}

/**
 * Rethrows the error of a call that has already changed the store. An error that would make the client repeat the
 * call is replaced by an unknown outcome.
 */
export function failAfterChange(error: unknown): never {
  const isRetryable = isTemporary(error) || (error instanceof GrpcError && error.reason === 'busy');
  throw isRetryable ? etcdError('unavailable', 'request timed out', 'outcome_unknown') : error;
}

/** Converts a refusal to etcd's error. `hasCredentials`: whether the client sent credentials. */
export function errorOf(refusal: LimitRefusal, hasCredentials: boolean): GrpcError {
  const { message, leader, limit } = refusal;
  const code = codeOf(refusal);
  if (code === 'not_leader')
    return etcdError('unavailable', leader === null ? 'no leader' : 'leader changed');
  if (code === 'unauthenticated' && !hasCredentials)
    return etcdError('invalidArgument', 'user name is empty', code);
  // etcd's clients retry only this status. Any other would end their watches for good.
  if (isUndecided(refusal)) return etcdError('unavailable', message, code);
  if (code === 'refused') return etcdError('permissionDenied', `refused: ${message}`, code);
  const [status, text] = TEXTS[code] ?? [];
  if (status !== undefined) return etcdError(status, `${text}${detailOf(code, message, limit)}`, code, limit);
  return etcdError(code === 'internal' ? 'internal' : 'invalidArgument', message);
}
