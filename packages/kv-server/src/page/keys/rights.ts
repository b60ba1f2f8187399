import { EVERY_KEY, identity } from '../access/identity.ts';
import { covers, intervalOfKey, type Interval, type Right } from '../access/permissions.ts';
import type { Bytes } from './bytes.ts';
import { isStale } from './poll.ts';

/** The keys on which the user has a right. While that is not known, the server decides. */
export function allowed(right: Right): readonly Interval[] {
  return identity.value?.[right] ?? [EVERY_KEY];
}

export function may(right: Right, key: Bytes): boolean {
  return covers(allowed(right), intervalOfKey(key));
}

/** Why a key, or any key at all, cannot be written now; null if it can. */
export function whyNoWrites(key?: Bytes): string | null {
  if (isStale.value) return 'Writing needs a majority of the nodes';
  if (key === undefined) return allowed('write').length > 0 ? null : 'Your roles do not let you write keys';
  return may('write', key) ? null : 'Your roles do not let you write this key';
}
