/*
 * The FIFO queue of locks, elections and semaphores, as in etcd. Each holder and waiter has a key `name/LEASE`, and the
 * queue is ordered by the keys' create revisions. Lease ids increase, so the keys sort in nearly the same order. Short
 * reads are therefore usually enough, but only the create revisions decide the order.
 */
import { isSeaworthyError, type SeaworthyError } from '../errors.ts';
import { isInQueue, type Encoding } from '../wire/index.ts';
import { endOf } from '../wire/plain.ts';
import type { Backend } from './backend.ts';
import type { Bytes } from './bytes.ts';
import type { KeyValue } from './key-value.ts';
import type { TransactionPart } from './transaction-results.ts';
import { Watch, type RevisionEvents, type WatchOptions } from './watch.ts';

/** A queue, and the rule by which its waiters become holders. */
export interface LockQueue {
  readonly backend: Backend;
  readonly encoding: Encoding<Bytes>;
  readonly name: string;
  /** For a queue with several holders. Default: the oldest key is the only holder. */
  readonly semaphore?: {
    readonly permits: number;
    /** The value of each key in the queue. Clients compare it to check that they all use the same number of permits. */
    readonly value: string;
    /** The error for a queue whose oldest key has another value. */
    readonly mismatch: (value: string) => SeaworthyError;
  };
}

/** The keys from `from` up to but not including `to`. */
export interface Span {
  readonly from: Bytes;
  readonly to: Bytes;
}

/** Names a queue in messages. */
export function describeQueue({ name, semaphore }: LockQueue): string {
  return `the ${semaphore === undefined ? 'lock' : 'semaphore'} ${name}`;
}

/** Covers every key whose suffix begins with a sign or a hexadecimal digit. */
export function spanOf({ name }: LockQueue): Span {
  return { from: `${name}/-`, to: `${name}/g` };
}

/**
 * The end of a span that includes the item's key and, beyond it, only keys that have the item's key as a prefix. The
 * result is no longer than the key, because the key may already have the maximum length that the servers accept.
 */
export function endAfter({ keyBytes }: KeyValue): Uint8Array {
  return endOf(keyBytes);
}

/**
 * Whether a key with the queue's prefix belongs to a holder or a waiter. It could also be ordinary data, or a key of
 * the lock `name/x`.
 */
export function isEntry({ name }: LockQueue, { key, lease }: KeyValue): boolean {
  return isInQueue(key.slice(name.length + 1), lease);
}

export function oldestOf(entries: readonly KeyValue[]): KeyValue | undefined {
  return entries.toSorted((a, b) => a.createRevision - b.createRevision)[0];
}

/** The result of a read in a transaction; empty if its branch was not taken. */
export function pageOf(part: TransactionPart | undefined): { items: readonly KeyValue[]; more: boolean } {
  return part?.did === 'get' ? part : { items: [], more: false };
}

/**
 * Resolves with true at the first revision for which `matters` returns true. Resolves with false if such a revision may
 * have been missed, or if the signal is aborted.
 */
export async function untilChanged(
  backend: Backend,
  encoding: Encoding<Bytes>,
  options: WatchOptions,
  matters: (changes: RevisionEvents) => boolean = () => true,
): Promise<boolean> {
  const watch = new Watch(backend, encoding, { ...options, maxSilenceMs: Infinity });
  try {
    for await (const changes of watch.revisions()) if (matters(changes)) return true;
  } catch (error) {
    // The history was compacted, so the caller reads the keys again.
    if (!isSeaworthyError(error) || error.code !== 'compacted') throw error;
  }
  return false;
}
