import type { KeysPlan, KeysRange } from './transaction.ts';

/** All keys that are judged by their revisions begin with this. */
export const SCOPE = 'x/';
/** Below this, and the name of a lock, is the token of whoever wrote there last under that lock. */
export const GUARDED = 'x/held/';

/** A key at one revision. Of a deleted one, the version is 0 and the value empty. */
export interface Item {
  readonly key: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: number;
}

/** What one part of a transaction came to. */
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
  /** One watch, from its beginning to its end. */
  readonly id: string;
  readonly of: KeysRange;
  /** The first revision that is wanted. Default: what comes after the watch has begun. */
  readonly since?: number;
  readonly previous?: boolean;
  readonly only?: 'puts' | 'deletes';
}

/** What a process asks of ordered keys. */
export type KeysRequest =
  /** `pageKeys`: a range that is read page by page, with so many keys each. */
  | { readonly do: 'txn'; readonly plan: KeysPlan }
  | { readonly do: 'read'; readonly plan: KeysPlan; readonly isLocal?: boolean; readonly pageKeys?: number }
  /** Takes `by` from one number and adds it to another, by reading both and writing what that comes to. */
  | { readonly do: 'move'; readonly from: string; readonly to: string; readonly by: number }
  /** What a watch has told since it was asked last. */
  | { readonly do: 'watch'; readonly watch: WatchedKeys }
  | { readonly do: 'lock'; readonly name: string; readonly ttlMs: number }
  /** With `isLost`, the holder ends without a word. */
  | { readonly do: 'unlock'; readonly isLost: boolean };

/** A change as a watch tells it. */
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
      /** Missing where the client does not tell. */
      readonly revision?: number;
      readonly results: readonly PartResult[];
    }
  /** `through`: all up to there was told. */
  | { readonly did: 'watch'; readonly told: readonly WatchRevision[]; readonly through: number }
  | { readonly did: 'lock'; readonly key: string; readonly token: number }
  | { readonly did: 'unlock' };
