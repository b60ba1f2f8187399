import { OPERATION_NUMBERS, type Action } from '@seaworthy/client/wire';

import type { Settings } from '../entries/settings.ts';
import type { KeyValueStore } from '../keys/key-value-store.ts';
import { Refused } from '../refused.ts';

/*
 * Limits on the work of one transaction, under the rule `limitsWork`. All replicas must refuse the same transactions,
 * so these limits never change.
 */

/**
 * The most versions that a transaction's reads at past revisions may skip. A page of a range ends when it reaches this
 * limit, so a read of a single range is never refused.
 */
export const MAX_VERSIONS = 1_000_000;
/**
 * The most bytes of stored values that a transaction may rewrite. Appends rewrite the stored value, and so do puts that
 * keep it.
 */
export const MAX_COPIED_BYTES: number = 64 * 1_048_576;
/**
 * The maximum number of leases, which is multiplied by {@link scaleOf}. The number is limited because lists of leases
 * are not paginated, and every snapshot begins by copying all leases.
 */
export const MAX_LEASES = 1_000_000;
/**
 * The maximum number of leases after scaling. A `Map` can hold only 2^24 entries, and deleted entries count until the
 * map is rehashed.
 */
const MAX_SCALED_LEASES = 8_000_000;
/** Some limits grow with `maxTransactionKeys`. Up to this value of the setting, they keep their base values. */
export const BASE_KEYS = 50_000;

/** The factor by which a higher `maxTransactionKeys` raises the other limits that bound how long a member can pause. */
export function scaleOf({ maxTransactionKeys = 0 }: Pick<Settings, 'maxTransactionKeys'>): number {
  return Math.max(1, Math.floor(maxTransactionKeys / BASE_KEYS));
}

export function maxLeasesOf(
  settings: Pick<Settings, 'maxTransactionKeys'>,
  base: number = MAX_LEASES,
): number {
  return Math.min(MAX_SCALED_LEASES, base * scaleOf(settings));
}

export function tooManyVersions(): Refused {
  return new Refused(
    'transaction_too_large',
    `reading the past goes through more than ${MAX_VERSIONS} later versions of keys`,
  );
}

export function tooMuchCopied(): Refused {
  return new Refused(
    'transaction_too_large',
    `the transaction rewrites more than ${MAX_COPIED_BYTES} bytes of stored values`,
  );
}

export function tooManyLeases(most: number): Refused {
  return new Refused('quota_exceeded', `the store has ${most} leases already (--max-transaction-keys)`, {
    limit: 'leases',
  });
}

/** The bytes of a stored value that an action would write again. */
export function copiedBy(action: Action, store: KeyValueStore): number {
  if (action.do !== 'append' && !(action.do === 'put' && action.keeps?.value === true)) return 0;
  return store.get(action.key)?.value.length ?? 0;
}

/**
 * Whether the size of the history must be limited right after a command with this operation, instead of only at the end
 * of the entry. An append of one byte leaves a copy of the whole value in the history, and an entry may hold a thousand
 * appends.
 */
export function mayCopyValues(operation: number | undefined): boolean {
  return operation === OPERATION_NUMBERS.append || operation === OPERATION_NUMBERS.txn;
}
