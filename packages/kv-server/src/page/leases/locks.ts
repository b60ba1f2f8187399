import { isInQueue } from '../../api/etcd/lease-ids.ts';
import type { Interval } from '../access/permissions.ts';
import type { Bytes } from '../keys/bytes.ts';

export interface StoredKey {
  readonly key: Bytes;
  readonly value: Bytes;
  readonly lease: number;
  readonly createRevision: number;
}

export interface Queue {
  readonly name: Bytes;
  /** The number of permits of a semaphore. Null for a lock or an election, which look the same in the store. */
  readonly permits: number | null;
  readonly holders: readonly StoredKey[];
  /** The waiters, in the order in which they will acquire the lock. */
  readonly waiters: readonly StoredKey[];
}

/** The name of the lock that a key holds or waits for; null if none. */
export function lockNameOf(key: Bytes, lease: number): Bytes | null {
  const slash = key.lastIndexOf('/');
  return slash >= 0 && isInQueue(key.slice(slash + 1), lease) ? key.slice(0, slash) : null;
}

/**
 * The range of keys in which the lock's prefix is followed by a minus sign or a hexadecimal digit. This range includes
 * the lock's whole queue.
 */
export function intervalOfLock(name: Bytes): Interval {
  return { from: `${name}/-`, to: `${name}/g` };
}

/** Builds the queue of a lock. `keys` must be all keys in {@link intervalOfLock}. */
export function queueOf(name: Bytes, keys: readonly StoredKey[]): Queue {
  const entries = keys
    .filter(({ key, lease }) => lockNameOf(key, lease) === name)
    .sort((a, b) => a.createRevision - b.createRevision);
  const oldest = entries[0]?.value ?? '';
  const permits = Number(/^permits=([1-9]\d*)$/.exec(oldest)?.[1]) || null;
  // In a semaphore, the first key that names a different number of permits has to wait, and so do all later keys.
  const firstWaiter = entries.findIndex(({ value }, place) => place >= (permits ?? 1) || value !== oldest);
  const held = firstWaiter < 0 ? entries.length : firstWaiter;
  return { name, permits, holders: entries.slice(0, held), waiters: entries.slice(held) };
}
