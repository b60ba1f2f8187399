import type { HistoryCheckpoint } from '../keys/history-marks.ts';
import type { CapturedAccess } from '../access/access.ts';
import { type CapturedRecords, type RecordLocation } from '../keys/record-pages.ts';
import type { Session } from '../sessions/session.ts';
import type { Settings } from '../entries/settings.ts';
import { RecordWriter } from './snapshot-records.ts';
/** The state at one moment. */
export interface Captured {
    readonly revision: number;
    readonly logTime: number;
    /** Index of the last command that was applied. */
    readonly lastIndex: number;
    readonly settings: Settings;
    /** The number of keys. */
    readonly keys: number;
    readonly records: CapturedRecords;
    /** The one used least recently first. */
    readonly sessions: readonly Session[];
    readonly level: number;
    /** Null if access control was never configured. */
    readonly access: CapturedAccess | null;
    /** Whether all replicas keep their keys in order. */
    readonly keepsOrder: boolean;
    /** Keys are written as they were at this revision, and all changes after it. */
    readonly since: number;
    /** The oldest revision that can be read. */
    readonly compacted: number;
    /** The floor of the latest succession; 0 if there was none. */
    readonly floor: number;
    /** A new session's id minus the index of its entry. */
    readonly sessionBase: number;
    readonly marks: readonly HistoryCheckpoint[];
    readonly chosenLease: number;
    /** In the order of their ids. */
    readonly leases: readonly CapturedLease[];
}
export interface CapturedLease {
    readonly id: number;
    readonly ttlMs: number;
    readonly endsAt: number | null;
    readonly alias: Uint8Array | null;
    readonly isInherited: boolean;
}
/** Writes down a captured state, chunk by chunk. */
export declare function writeSnapshot(captured: Captured, chunkBytes?: number): AsyncGenerator<Uint8Array, void, undefined>;
/** Writes down a state without the end, and yields every chunk that is full. `keys` may be the locations of its records in another order. */
export declare function writeState(writer: RecordWriter, state: Captured, keys?: Iterable<RecordLocation>): Generator<Uint8Array, void, undefined>;
//# sourceMappingURL=write-snapshot.d.ts.map