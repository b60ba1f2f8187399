import type { HashSecret } from '../keys/key-hash.ts';
import type { HistoryCheckpoint } from '../keys/history-marks.ts';
import { KeyValueStore } from '../keys/key-value-store.ts';
import { Access } from '../access/access.ts';
import { Leases } from '../leases/leases.ts';
import { Session } from '../sessions/session.ts';
import { type Settings } from '../entries/settings.ts';
/** The state that a snapshot was captured from. */
export interface RestoredState {
    readonly store: KeyValueStore;
    readonly logTime: number;
    /** Index of the last command that was applied. */
    readonly lastIndex: number;
    readonly settings: Settings;
    /** The one used least recently first. */
    readonly sessions: ReadonlyMap<number, Session>;
    readonly leases: Leases;
    readonly marks: readonly HistoryCheckpoint[];
    readonly level: number;
    readonly keepsOrder: boolean;
    readonly access: Access;
    readonly floor: number;
    readonly sessionBase: number;
}
/** Reads what `writeSnapshot` wrote. Throws {@link SnapshotError} if it is anything else. */
export declare function readSnapshot(chunks: AsyncIterable<Uint8Array>, secret: HashSecret, spareBytes?: number): Promise<RestoredState>;
/** The revision of a snapshot, for which only its header is read. Throws {@link SnapshotError} if that is anything else. */
export declare function readRevision(chunks: AsyncIterable<Uint8Array>): Promise<number>;
//# sourceMappingURL=read-snapshot.d.ts.map