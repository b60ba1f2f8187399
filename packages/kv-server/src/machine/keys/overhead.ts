/*
 * The memory that keys and leases take besides their own bytes, as the default quota counts it. The figures are estimates, but all
 * replicas must refuse the same writes, so they never change within a feature level.
 */

/** The overhead of a key: the header of its record, and its slots in the hash index and in the sorted index. */
export const KEY_OVERHEAD_BYTES = 92;

/**
 * The memory that a change in the history takes besides its cost in the journal: a record's header, and a deleted
 * key's slots.
 */
export const CHANGE_OVERHEAD_BYTES = 96;

/** The overhead of a lease: the lease itself, its set of keys, its deadline, and the copy that a snapshot makes. */
export const LEASE_OVERHEAD_BYTES = 768;

/** A lease keeps a second copy of each of its keys, as a string in a set. */
export function leasedKeyOverhead(keyLength: number): number {
  return keyLength + 80;
}

/**
 * A key counts against `maxTransactionKeys` once per KiB, rounded up, because the time to delete it grows with its
 * length.
 */
export function weightOf(key: Uint8Array): number {
  return Math.max(1, Math.ceil(key.length / 1_024));
}

/**
 * Whether `count` keys with the given total {@link weightOf} are within `maxTransactionKeys`. Up to a fifth of the
 * limit is allowed regardless of the keys' lengths. By default, a fifth is 10,000 keys, which is the limit
 * without that setting.
 */
export function fits(count: number, weight: number, maxKeys: number): boolean {
  return weight <= maxKeys || 5 * count <= maxKeys;
}

/** The overhead of a key that is attached to `lease`. A `lease` of 0 means no lease. */
export function keyOverhead(keyLength: number, lease: number): number {
  return KEY_OVERHEAD_BYTES + (lease === 0 ? 0 : leasedKeyOverhead(keyLength));
}
