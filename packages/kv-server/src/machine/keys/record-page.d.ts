import type { ItemList } from '@seaworthy/client/wire';
/** A key's revisions, version and lease; see `KeyState`. */
export interface KeyHistory {
    readonly createRevision: number;
    readonly modRevision: number;
    /** 0 says that the key was deleted at {@link modRevision}. */
    readonly version: number;
    /** The lease that the key ends with; 0: none. */
    readonly lease: number;
}
/** The answer to a `get` has 48 bits for the version. */
export declare const MAX_VERSION: number;
export declare function bornAt(revision: number, lease: number | null): KeyHistory;
export declare function deletedAt(revision: number): KeyHistory;
/** A key, its value and its history at one revision. */
export interface KeyRecord extends KeyHistory {
    readonly keyLength: number;
    /** The key and right behind it the value; a view. */
    readonly keyAndValue: Uint8Array;
}
/** A view of the key of a record. */
export declare function keyOf({ keyLength, keyAndValue }: KeyRecord): Uint8Array;
/** Records begin at multiples of so many bytes, which lets their numbers be read as elements of an array. */
export declare const ALIGNMENT = 8;
/** The bytes that a record takes. */
export declare function recordBytes(keyLength: number, valueLength: number): number;
/**
 * An append-only page of records. Only a record's end revision and its link to the previous record change
 * later, so a view of a value or a captured page stays valid. A page's memory is reused only if no view of it
 * was handed out.
 */
export declare class RecordPage {
    #private;
    /** `memory` may hold anything. */
    constructor(memory: ArrayBuffer);
    get capacity(): number;
    /** Bytes of all records. */
    get filled(): number;
    /** Bytes of the records that are still reachable. */
    get needed(): number;
    /** The newest revision that a record of this page was made at, but for those that were copied here. */
    get newest(): number;
    /** The oldest revision that a record of this page was made at. */
    get oldest(): number;
    /** Marks the page as referenced from outside, so that its memory is not reused after it is dropped. */
    lend(): this;
    /** The page's memory for reuse; null if a view or a capture may still refer to it. */
    giveUp(): ArrayBuffer | null;
    /** Appends a record, which must fit. `pieces` concatenate to the key and the value. Returns its offset. */
    add(history: KeyHistory, keyLength: number, pieces: readonly Uint8Array[], previous?: number): number;
    /** Appends a copy of a record of another page, which must fit. Returns its offset. */
    copy(from: RecordPage, offset: number): number;
    /** Says that the record at `offset` has not been current since `revision`; 0: it is current again. */
    end(offset: number, revision: number): void;
    /** Says that the record at `offset` was never current. */
    undo(offset: number): void;
    /** Marks `bytes` of records as garbage. */
    release(bytes: number): void;
    endedAt(offset: number): number;
    modRevisionAt(offset: number): number;
    createRevisionAt(offset: number): number;
    versionAt(offset: number): number;
    leaseAt(offset: number): number;
    /** The location, plus one, of the previous version of the record at `offset`; 0 for none. */
    previousAt(offset: number): number;
    setPrevious(offset: number, previous: number): void;
    historyAt(offset: number): KeyHistory;
    /** Whether the key at `offset` is the first `length` bytes of `key`. */
    isKeyAt(offset: number, key: Uint8Array, length: number): boolean;
    /** Which of two keys comes first, this page's at `offset` or another's; below 0: this one. */
    compareKeys(offset: number, other: RecordPage, otherOffset: number): number;
    /** The same with a key that stands from `start` to `end` of `bytes`. */
    compareKey(offset: number, bytes: Uint8Array, start?: number, end?: number): number;
    /** The order of the value at `offset` and another one. */
    compareValue(offset: number, value: Uint8Array): number;
    /** A view of the value at `offset`. */
    valueAt(offset: number): Uint8Array;
    /** A view of the key at `offset`. */
    keyAt(offset: number): Uint8Array;
    /** Adds the key at `offset` to `items`, with its value or without. */
    addTo(items: ItemList, offset: number, withValue: boolean): void;
    /** A view of the key and the value at `offset`. */
    contentAt(offset: number): Uint8Array;
    /**
     * The offset of the first record from `offset` on that is current, or was after `since`; `end` if there is
     * none.
     */
    nextAfter(since: number, offset: number, end: number): number;
    /** The bytes that the record at `offset` takes. */
    bytesAt(offset: number): number;
    /** The bytes of key and value at `offset`. */
    contentBytesAt(offset: number): number;
    keyLengthAt(offset: number): number;
    valueLengthAt(offset: number): number;
}
//# sourceMappingURL=record-page.d.ts.map