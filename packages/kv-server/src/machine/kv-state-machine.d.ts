import type { Entry, StateMachine } from '@seaworthy/core';
import { type Answer, type Reply } from '@seaworthy/client/wire';
import { Access } from './access/access.ts';
import { type Settings } from './entries/settings.ts';
import type { HashSecret } from './keys/key-hash.ts';
import { KeyValueStore } from './keys/key-value-store.ts';
import { Leases } from './leases/leases.ts';
/** Tuning of the layout in memory and in snapshots. It does not affect the replicated state. */
export interface StateLayout {
    /** So many bytes may be taken by values that were replaced or deleted, whatever there is besides. Default 16 MiB. */
    readonly spareBytes?: number;
    /** Snapshots are written in chunks of about so many bytes. Default 256 KiB. */
    readonly chunkBytes?: number;
}
/** The replies to the commands of one entry, in order. */
export type Replies = readonly Reply[];
/**
 * The replicated key-value store: the same log gives the same state and the same answers on every node. It knows no
 * clock; time is what the leaders wrote into the log.
 */
export declare class KvStateMachine implements StateMachine<Replies> {
    #private;
    /** Called after keys have changed. */
    onChange: () => void;
    /** Called when the log tells all replicas to put their keys in order, which may take long; ranges need it. */
    onOrder: () => void;
    /** `secret` keeps clients from choosing keys that make the store slow; each process should draw its own by chance. */
    constructor(secret?: HashSecret, layout?: StateLayout);
    /** The store's revision: the number of changes so far. */
    get revision(): number;
    /** Number of keys. */
    get keys(): number;
    /** Bytes of memory that keys and values take. */
    get heldBytes(): number;
    /** Number of open sessions. */
    get sessions(): number;
    /** The newest time in the log, in milliseconds; it says nothing about the time of day. */
    get logTime(): number;
    get settings(): Settings;
    /** The feature level; see `NEWEST_LEVEL`. */
    get level(): number;
    /** Whether the log has told all replicas to keep their keys in order. */
    get keepsOrder(): boolean;
    /** The log time at which the leader should append a timestamp, so that leases expire. */
    get dueAt(): number;
    /** Bytes of all keys and their values. */
    get liveBytes(): number;
    /** 0: there is none. */
    get quotaBytes(): number;
    /** Number of leases. */
    get leases(): number;
    /** Users, roles and tokens. */
    get access(): Access;
    /** The leases with their keys, which authorization and cost estimates need. */
    get leasedKeys(): Leases;
    /** The user for whom a session was opened; undefined where there is no such session. */
    ownerOf(session: number): string | null | undefined;
    /** The store, for reading ranges and changes. */
    get store(): KeyValueStore;
    /**
     * Runs a read-only transaction on the current state. A long range is cut short, and the answer says where
     * to continue.
     */
    query(body: Uint8Array, now?: number): Reply;
    /** Reads `key` at this replica's applied index. */
    get(key: Uint8Array): Answer;
    apply(entries: readonly Entry[]): readonly Replies[];
    /** Index of the newest entry that was applied. */
    get lastIndex(): number;
    /** @internal The floor of the latest succession (restore or recovery); 0 if there was none. */
    get floor(): number;
    /** @internal No revision, lease id or session id that this state has given out is higher. */
    get highestNumber(): number;
    /**
     * Turns the state into the start of a new cluster whose revisions continue at `revision`, so that clients
     * do not confuse them with revisions of the old cluster. Ends all sessions and drops the history.
     */
    succeed(revision: number, keepsAccess: boolean): void;
    snapshot(): AsyncIterable<Uint8Array>;
    restore(chunks: AsyncIterable<Uint8Array>): Promise<void>;
    /** A digest of the whole state; nodes that applied the same log have the same. Takes time in proportion to the state. */
    hash(): string;
    /** {@link hash} of the state as it is now, whatever is applied meanwhile: in pieces of a millisecond or two. */
    hashing(): Generator<void, string, undefined>;
}
//# sourceMappingURL=kv-state-machine.d.ts.map