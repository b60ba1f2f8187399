import { endOf, type KeyRange } from '@seaworthy/client/wire';

import { ApiError } from './api-error.ts';

/** A key range as a client specifies it: the intersection of all given parts. */
export interface RangeParts {
  readonly prefix?: Uint8Array | undefined;
  readonly from?: Uint8Array | undefined;
  readonly to?: Uint8Array | undefined;
}

const NOTHING = new Uint8Array(0);

/**
 * The range of keys that begin with `prefix`, are at least `from`, and are less than `to`. Throws {@link ApiError} if
 * `from` comes after `to`.
 */
export function rangeOf({ prefix = NOTHING, from = NOTHING, to = NOTHING }: RangeParts): KeyRange {
  refuseReversed({ key: from, end: to });
  const end = endOf(prefix);
  const isNearer = to.length > 0 && (end.length === 0 || Buffer.compare(to, end) < 0);
  return { key: Buffer.compare(from, prefix) > 0 ? from : prefix, end: isNearer ? to : end };
}

/** Throws if a request names both a single key and a range. */
export function refuseBoth(key: unknown, ...others: readonly unknown[]): void {
  if (key !== undefined && others.some((other) => other !== undefined))
    throw new ApiError('invalid_request', 'give either `key`, or `prefix`, `from` and `to`');
}

/** Refuses to delete all keys: an unset variable in a script must not wipe the store. */
export function refuseAll({ key, end }: KeyRange): void {
  if (key.length === 0 && end?.length === 0)
    throw new ApiError(
      'invalid_request',
      'this would delete all keys; give a prefix, from or to that is not empty (all keys come after the byte 0)',
    );
}

export function refuseReversed({ key, end }: KeyRange): void {
  if (end !== null && end.length > 0 && Buffer.compare(key, end) > 0)
    throw new ApiError('invalid_request', '`from` comes after `to`; use `reverse` to get the last key first');
}
