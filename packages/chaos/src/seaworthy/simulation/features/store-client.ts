/** Values are written below this prefix, and watched there. */
export const DATA_PREFIX = 'data/';
/** The prefix of the keys of locks and leases. */
export const HELD_PREFIX = 'held/';
/** The keys that a mirror follows. */
export const MIRRORED_PREFIX = 'mirrored/';
/** A key that only the operator writes, after revoking the guests' permissions. */
export const NOTICE_KEY = 'notice';

/** The value that a write stored. Revisions use the native API's numbering, whichever API returned them. */
export interface Change {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
}

export interface Reading {
  /** Null if the key does not exist. */
  readonly found: Change | null;
  /** The revision of the store. */
  readonly revision: number;
}

export interface HeldLease {
  readonly id: number;
  /** Aborted when the lease has ended, or may have. */
  readonly signal: AbortSignal;
  /** Releases the lease, as `await using` does at the end of its block. */
  dispose(): Promise<void>;
}

export interface HeldLock extends Omit<HeldLease, 'id'> {
  readonly key: string;
  readonly token: number;
}

/**
 * The operations that the workload performs through either API. If a call fails, it rejects with a `SeaworthyError`.
 */
export interface StoreClient {
  readonly name: string;
  readonly api: 'native' | 'etcd';
  /** Resolves with the revision of the write. */
  put(key: string, value: string): Promise<number>;
  get(key: string): Promise<Reading>;
  /** Delivers the changes below {@link DATA_PREFIX} from revision `since` on, and resolves when `signal` is aborted. */
  watch(since: number, signal: AbortSignal, onChange: (change: Change) => void): Promise<void>;
  lease(ttlMs: number): Promise<HeldLease>;
  lock(name: string, ttlMs: number): Promise<HeldLock>;
}
