import type { Comparison, ItemList, KeyItem, KeyRange, KeyState } from '@seaworthy/client/wire';
import type { ChangeOutcome } from './change-outcome.ts';
import type { HashSecret } from './key-hash.ts';
import { Journal } from './journal.ts';
import { KeyDirectory } from './key-directory.ts';
import type { KeyNumber } from './key-index.ts';
import { type LeasedKeys } from './leased-keys.ts';
import { type KeyRecord } from './record-page.ts';
import { RecordPages, type CapturedRecords, type RecordLocation } from './record-pages.ts';
/**
 * A multi-version (MVCC) store with etcd's data model. Every change, or transaction of many, raises the
 * store's revision by one. A key has the revision of its creation, that of its last change, and a version
 * that counts its changes. Old versions can be read until they are compacted. A returned value is a view of
 * memory that is never modified.
 */
export declare class KeyValueStore {
    #private;
    /** The keys that exist, and those that were deleted as long as that is remembered. */
    readonly keys: KeyDirectory;
    /** The limit for the bytes of keys and values; 0 means no limit. */
    quotaBytes: number;
    /** Whether the quota also counts the overhead of keys and leases. */
    quotaCountsOverhead: boolean;
    /**
     * Keeps history from this revision on in memory for a reader on this replica, even after it is compacted.
     */
    heldFrom: number;
    /** Called, between transactions, while the changes up to a revision can be read for the last time. */
    onForget: (revision: number) => void;
    /** `secret` is local to the process; no observable result depends on it. */
    constructor(secret: HashSecret, revision?: number, records?: RecordPages, leases?: LeasedKeys);
    /** The number of changes so far. */
    get revision(): number;
    /** The oldest revision that can still be read. */
    get since(): number;
    /** The changes of all revisions after this one can still be watched. */
    get changesAfter(): number;
    /** Whether keys are still in memory as they were at a revision. Replicas differ in this. */
    holds(revision: number): boolean;
    /** The number of keys. */
    get size(): number;
    /** Bytes of all keys and their values. */
    get liveBytes(): number;
    setQuota(bytes?: number, countsOverhead?: boolean): void;
    /** The bytes that count against the quota. */
    get quotaUsedBytes(): number;
    /** Whether the quota refuses a change that adds `bytes` of keys and values and `overhead` besides. */
    exceedsQuota(bytes: number, overhead: number): boolean;
    /** Whether changes are refused for the quota. */
    get isFull(): boolean;
    /** The size of the history in bytes. All replicas count alike. */
    get historyBytes(): number;
    get keepsHistory(): boolean;
    /** Bytes of memory that all of it takes. */
    get heldBytes(): number;
    /** The lease of a key that exists; 0 for none. */
    leaseOf(key: Uint8Array): number;
    get(key: Uint8Array): KeyState | null;
    /** Starts keeping history, from revision `since` on. */
    keepHistory(since?: number): void;
    /** The records as they are now, and the changes from which history is made, whatever happens before they are read. */
    capture(): CapturedRecords;
    /** Adds a key as it was captured, and says whether it was not there yet. */
    restore(record: KeyRecord): boolean;
    /** Replays a captured change, in order. Returns false if it cannot follow from the previous state. */
    replay(record: KeyRecord): boolean;
    /** Gives a key that exists other revisions; see `renumber`. */
    rewrite(item: KeyItem): void;
    /** Puts a value, which stands right behind its key. */
    put(keyAndValue: Uint8Array, keyLength: number): ChangeOutcome;
    /** Adds `value` to the end of what is there; an absent key counts as empty. Refused beyond `maxBytes`. */
    append(key: Uint8Array, value: Uint8Array, maxBytes: number): ChangeOutcome;
    /** Sets a key, and the lease that it ends with: 0 for none, null for the one that it has. */
    write(key: Uint8Array, value: Uint8Array, lease: number | null): ChangeOutcome;
    delete(key: Uint8Array): ChangeOutcome;
    /** Puts `value` if the key has the value `expected`, or, with null, if there is no such key. */
    compareAndSet(key: Uint8Array, expected: Uint8Array | null, value: Uint8Array): ChangeOutcome;
    /** Begins a transaction. Its changes share one revision and take effect at {@link commit}. */
    begin(): void;
    /** Registers the undo of a change that the transaction made outside the store. */
    onUndo(undo: () => void): void;
    commit(): void;
    rollback(): void;
    /** Makes the revisions before `revision` unreadable. */
    forgetBefore(revision: number): void;
    /**
     * Makes `revision` the oldest that can be read, and keeps its own changes: as in etcd, a watch may begin at every revision that a
     * read can return.
     */
    compact(revision: number): void;
    /** Goes on at a later revision, before which nothing is remembered. */
    skipTo(revision: number): void;
    /** Goes on to the next revision without changing a key. */
    passRevision(): void;
    /** Forgets the oldest revisions until what is kept of the past has no more than `bytes`. */
    limitHistory(bytes: number): void;
    /** The location of a key as it was at `revision`; null if it did not exist then. `budget` is charged for each later version. */
    locationAt(number: KeyNumber, revision: number, budget?: {
        versions: number;
    }): RecordLocation | null;
    /** A key as it is at `location`; byte fields are views. */
    itemAt(location: RecordLocation, withValue?: boolean): KeyItem;
    /** Like {@link itemAt}, but appends the item to an encoded list. */
    addTo(items: ItemList, location: RecordLocation, withValue: boolean): void;
    /** Compares one field of the key at `location` with the operand; negative if the field is less. */
    compareAt(location: RecordLocation, { aspect, operand }: Comparison): number;
    contentBytesAt(location: RecordLocation): number;
    keyAt(location: RecordLocation): Uint8Array;
    /** Whether the key at `location` is one of a range. */
    isIn(location: RecordLocation, { key, end }: KeyRange): boolean;
    /** The changes that are remembered, oldest first. */
    get journal(): Omit<Journal, 'add' | 'undo' | 'setPrevious' | 'pass' | 'shift'>;
}
//# sourceMappingURL=key-value-store.d.ts.map