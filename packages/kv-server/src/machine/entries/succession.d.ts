/**
 * Succession: the first entry of a cluster that `restore` or `recover` created from another cluster's data.
 * The old cluster, or an earlier successor, may have issued numbers that this data does not contain, and
 * reusing them would break fencing. Revisions, lease ids and session ids therefore continue above a floor:
 * the wall-clock time in microseconds. No cluster uses a million numbers a second, so none has reached it.
 */
/** The gap above the highest known number that a successor leaves if the clock is behind that number. */
export declare const BLIND_MARGIN = 1000000000;
/** The warning of `restore` and `recover` where numbers go on above the clock. */
export declare const AHEAD_OF_CLOCK: string;
export interface Succession {
    readonly floor: number;
    /**
     * The revision up to which the log is known to have been committed; null if all of it is. Later entries may be those of a leader
     * that was cut off, whose revisions the majority gave to other changes.
     */
    readonly committed: number | null;
}
/** The floor for a time of day, in milliseconds since 1970. It stays below 2^52 until the year 2112. */
export declare function floorAt(wallMs: number): number;
/** The floor to use for data whose highest number is `highest`. */
export declare function floorAbove(highest: number, wanted: number): number;
export declare function encodeSuccession(floor: number, committed?: number | null): Uint8Array;
/** The succession in an entry; null if it is another kind of entry. */
export declare function successionIn(entry: Uint8Array): Succession | null;
//# sourceMappingURL=succession.d.ts.map