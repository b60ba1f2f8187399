/** At `time`, the store was at `revision`. */
export interface HistoryCheckpoint {
    readonly time: number;
    readonly revision: number;
}
/** Maps log time to revisions, approximately, for compaction by age. */
export declare class HistoryCheckpoints {
    #private;
    /** Before this time, {@link advance} has nothing to do. */
    dueAt: number;
    constructor(marks?: readonly HistoryCheckpoint[]);
    get all(): readonly HistoryCheckpoint[];
    /** Advances to `now`. Returns the newest revision that is older than `maxAgeMs`; 0 if there is none. */
    advance(now: number, revision: number, maxAgeMs: number): number;
}
//# sourceMappingURL=history-marks.d.ts.map