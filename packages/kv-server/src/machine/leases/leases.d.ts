import type { LeasedKeys } from '../keys/leased-keys.ts';
/** The most leases that one log entry expires. All releases must agree on it, so it never changes. */
export declare const MAX_OVER = 1000;
/** From feature level 5 on, no further lease ends with that entry once so many keys have. */
export declare const MAX_OVER_KEYS = 10000;
/** A set of keys that are deleted together unless a client renews the lease in time. */
export interface Lease {
    readonly id: number;
    readonly ttlMs: number;
    /** The id that external clients use for the lease; null if it has only its own id. */
    readonly alias: Uint8Array | null;
    /** The expiry in log time. Null after a renewal without a timestamp, until the next timestamped entry. */
    endsAt: number | null;
    /**
     * The lease was granted by the cluster that this one was restored or recovered from. Its holder may have
     * made writes that this data lacks, so it cannot be renewed or get more keys. It lasts one more TTL, as a
     * holder that has not noticed yet still relies on it.
     */
    isInherited: boolean;
    /** One character per byte. */
    readonly keys: Set<string>;
}
/** All leases. They know no clock: their time is the log's, so that all replicas end them at the same point of it. */
export declare class Leases implements LeasedKeys {
    #private;
    get overheadBytes(): number;
    get size(): number;
    get chosen(): number;
    /** The log time at which {@link advance} next has work; 0 if a lease is overdue or lacks a timestamp. */
    get dueAt(): number;
    get(id: number): Lease | undefined;
    /** In the order of their ids. */
    all(): readonly Lease[];
    /** A number for the next lease. */
    choose(): number;
    /** A lease's alias, also for a while after it has ended; null if it has none. */
    aliasOf(id: number): Uint8Array | null;
    /** Begins a lease, or one that was captured, of a number that is free. */
    add(id: number, ttlMs: number, now: number | null, alias?: Uint8Array | null): Lease;
    /** The store chose this number, and will not choose it again. */
    take(chosen: number): void;
    /** All leases become inherited ones, and new ones get numbers above `floor`. */
    inherit(floor: number): void;
    /** Lets a lease end at `endsAt`, be it later or earlier than before. */
    renew(lease: Lease, endsAt: number | null): void;
    /** Removes a lease. The caller deletes its keys. */
    remove(lease: Lease): void;
    /** Puts a lease back that was removed. */
    restore(lease: Lease): void;
    /**
     * Advances to `now` and returns a bounded number of expired leases, lowest id first. The caller must remove
     * them.
     */
    advance(now: number, level: number): readonly Lease[];
    /** The lease may be absent: restoring a snapshot replays old changes, whose leases may have ended since. */
    attach(id: number, key: Uint8Array): void;
    detach(id: number, key: Uint8Array): void;
}
/** The keys of a lease, in their order. */
export declare function keysOf({ keys }: Lease): readonly Uint8Array[];
//# sourceMappingURL=leases.d.ts.map