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
  /** Null for a lock or an election, which the store cannot tell apart. */
  readonly permits: number | null;
  readonly holders: readonly StoredKey[];
  /** In the order in which they will hold it. */
  readonly waiters: readonly StoredKey[];
}

/** The name of the lock that a key holds or waits for; null if none. */
export function lockNameOf(key: Bytes, lease: number): Bytes | null {
  const slash = key.lastIndexOf('/');
  return slash >= 0 && isInQueue(key.slice(slash + 1), lease) ? key.slice(0, slash) : null;
}

/** The keys of a lock's prefix that go on with a sign or a hexadecimal digit, which includes its whole queue. */
export function intervalOfLock(name: Bytes): Interval {
  return { from: `${name}/-`, to: `${name}/g` };
}

/** `keys` must be all keys of {@link intervalOfLock}. */
export function queueOf(name: Bytes, keys: readonly StoredKey[]): Queue {
  const entries = keys
    .filter(({ key, lease }) => lockNameOf(key, lease) === name)
    .sort((a, b) => a.createRevision - b.createRevision);
  const oldest = entries[0]?.value ?? '';
  const permits = Number(/^permits=([1-9]\d*)$/.exec(oldest)?.[1]) || null;
  // A semaphore admits no waiter at or after the first key that names a different number of permits.
  const firstWaiter = entries.findIndex(({ value }, place) => place >= (permits ?? 1) || value !== oldest);
  const held = firstWaiter < 0 ? entries.length : firstWaiter;
  return { name, permits, holders: entries.slice(0, held), waiters: entries.slice(held) };
}
