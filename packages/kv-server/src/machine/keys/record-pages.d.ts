import { RecordPage, type KeyHistory } from './record-page.ts';
/** A record's page number and offset, packed into one number. It may have more than 32 bits. */
export type RecordLocation = number;
/** Where changes are, in their order. */
export type CapturedChanges = Iterable<RecordLocation> & {
    readonly length: number;
};
/** A record is elsewhere from now on. */
type OnMoved = (from: RecordLocation, to: RecordLocation) => void;
/**
 * A log-structured arena for a store's records. An object for each of a million records would cost more than
 * its contents, and lengthen garbage collection pauses. Records are only appended. A dead record stays in
 * place until the live ones of its page are copied away. So a capture is only a list of pages and their fill
 * levels, and still finds every record that was live.
 */
export declare class RecordPages {
    #private;
    /** `spareBytes` of garbage are tolerated however small the store is. */
    constructor(spareBytes?: number);
    /** Bytes of memory that the pages take. */
    get heldBytes(): number;
    /**
     * Appends a record. `pieces` are the key and the value, cut anywhere; `previous` is the location, plus one, of what it takes the
     * place of.
     */
    add(history: KeyHistory, keyLength: number, pieces: readonly Uint8Array[], previous?: number): RecordLocation;
    /** Marks a record of `bytes` as garbage. The record must have ended. */
    release(location: RecordLocation, bytes?: number): void;
    /** The page of a record. The record's offset in it is {@link offsetOf} its location. */
    pageAt(location: RecordLocation): RecordPage;
    isKeyAt(location: RecordLocation, key: Uint8Array, length: number): boolean;
    historyAt(location: RecordLocation): KeyHistory;
    /** The revision of a record that says that its key was deleted; Infinity for any other. */
    deletedAt(location: RecordLocation): number;
    /** A view of a value. It keeps a whole page alive. */
    valueAt(location: RecordLocation): Uint8Array;
    keyAt(location: RecordLocation): Uint8Array;
    /** The order of a record's key and another one. */
    compareKey(location: RecordLocation, key: Uint8Array): number;
    /** The order of two records by their keys. */
    compareKeys(a: RecordLocation, b: RecordLocation): number;
    /**
     * The records that were current at `since`, and those of `changes` later on, whatever is appended, ended and moved before they are
     * read.
     */
    capture(since: number, changes: CapturedChanges): CapturedRecords;
    /** Whether garbage takes enough memory to make compaction worthwhile. */
    get isWasteful(): boolean;
    /**
     * Copies the live records of the emptiest page to the open one and calls `onMoved` for each. The old
     * locations stay valid until all are moved. Pages with records newer than `since` are left alone.
     */
    compact(since: number, onMoved: OnMoved): void;
    /** The page of a number that is in use. */
    pageOf(number: number): RecordPage;
}
/** What was captured of a page; null where there was none of that number. */
type CapturedPage = {
    readonly page: RecordPage;
    readonly filled: number;
} | null;
/** The records of a store as they were at one revision, in no particular order, and the changes since then in theirs. */
export declare class CapturedRecords {
    #private;
    constructor(pages: readonly CapturedPage[], since: number, changes: CapturedChanges);
    /** Where each of them is. */
    locations(): Generator<RecordLocation, void, undefined>;
    /** Where each change is. */
    get changes(): CapturedChanges;
    /** The order of two of them by their keys. */
    compare(a: RecordLocation, b: RecordLocation): number;
    /** The page of a captured record. The record's offset in it is {@link offsetOf} its location. */
    pageAt(location: RecordLocation): RecordPage;
}
/** The offset of a record in its page. */
export declare function offsetOf(location: RecordLocation): number;
export {};
//# sourceMappingURL=record-pages.d.ts.map