import type { CapturedChanges, RecordLocation } from './record-pages.ts';
/**
 * The change log behind history and watches. Each entry holds its revision, its record's location, the
 * previous record's location plus one (0: none), the key and value bytes of the previous record (0 if the key
 * did not exist), and whether it is a deletion. Positions only grow.
 */
export declare class Journal {
    #private;
    /** The total cost of the entries from {@link horizon} on, in bytes. */
    get cost(): number;
    /** The position of the oldest entry that is still kept. */
    get start(): number;
    /** The position of the oldest entry that is not compacted. */
    get horizon(): number;
    /** The position that the next entry gets. */
    get end(): number;
    get heldBytes(): number;
    add(revision: number, location: RecordLocation, previous: number, bytes: number, isDeletion: boolean): void;
    /** Takes the newest entry back. */
    undo(): void;
    revisionAt(position: number): number;
    locationAt(position: number): RecordLocation;
    previousAt(position: number): number;
    bytesAt(position: number): number;
    isDeletionAt(position: number): boolean;
    setPrevious(position: number, previous: number): void;
    /** Moves the horizon past its oldest entry, and returns that entry's revision. */
    pass(): number;
    /** Forgets the oldest entry, which is behind the horizon. */
    shift(): void;
    /** The locations from {@link horizon} on, as they are now. Nothing is copied: those of finished transactions never change. */
    capture(): CapturedChanges;
    /** The position of the first entry of `revision` or a later one. */
    find(revision: number): number;
}
//# sourceMappingURL=journal.d.ts.map