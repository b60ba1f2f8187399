import type { KeysPlan, KeysRange } from './transaction.ts';

/** A key at one revision. A deleted key has the version 0 and an empty value. */
export interface Item {
  readonly key: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: number;
}

/** The result of one action of a transaction. */
export type PartResult =
  | { readonly did: 'get'; readonly items: readonly Item[]; readonly count: number; readonly more: boolean }
  | { readonly did: 'put' | 'append'; readonly previous: Item | null }
  | { readonly did: 'add'; readonly value: number }
  | { readonly did: 'delete'; readonly deleted: number; readonly previous: readonly Item[] }
  | { readonly did: 'choose'; readonly succeeded: boolean; readonly results: readonly PartResult[] }
  | {
      readonly did: 'lease';
      readonly lease: number;
      readonly ttlMs: number;
      readonly keys: readonly string[];
    }
  | { readonly did: 'leases'; readonly leases: readonly number[] }
  | { readonly did: 'compact'; readonly revision: number };

export interface WatchedKeys {
  /** Identifies the watch across polls. */
  readonly id: string;
  readonly of: KeysRange;
  /** The first revision that is wanted. Default: what comes after the watch has begun. */
  readonly since?: number;
  readonly previous?: boolean;
  readonly only?: 'puts' | 'deletes';
}

/** A request on ordered keys. */
export type KeysRequest =
  /** `pageKeys`: the number of keys per page, for a range that is read page by page. */
  | { readonly do: 'txn'; readonly plan: KeysPlan }
  | { readonly do: 'read'; readonly plan: KeysPlan; readonly isLocal?: boolean; readonly pageKeys?: number }
  /** Transfers `by` from one number to another, by reading both and writing the results. */
  | { readonly do: 'move'; readonly from: string; readonly to: string; readonly by: number }
  /** Polls a watch for the events since the last poll. */
  | { readonly do: 'watch'; readonly watch: WatchedKeys }
  | { readonly do: 'lock'; readonly name: string; readonly ttlMs: number }
  /** With `isLost`, the holder disappears without releasing the lock. */
  | { readonly do: 'unlock'; readonly isLost: boolean };

/** A change as a watch reports it. */
export interface WatchEvent extends Item {
  readonly previous: Item | null;
}

export interface WatchRevision {
  readonly revision: number;
  readonly changes: readonly WatchEvent[];
}

export type KeysAnswer =
  | {
      readonly did: 'txn';
      readonly succeeded: boolean;
      /** Missing if the client does not report it. */
      readonly revision?: number;
      readonly results: readonly PartResult[];
    }
  /** `told`: the events received. `through`: the revision up to which the watch is complete. */
  | { readonly did: 'watch'; readonly told: readonly WatchRevision[]; readonly through: number }
  | { readonly did: 'lock'; readonly key: string; readonly token: number }
  | { readonly did: 'unlock' };
