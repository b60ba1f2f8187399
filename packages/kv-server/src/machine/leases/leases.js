import { keyToString } from '../bytes.js';
import { WORK_LIMITS_LEVEL } from '../entries/level.js';
import { LEASE_OVERHEAD_BYTES, leasedKeyOverhead } from '../keys/overhead.js';
import { Deadlines } from './deadlines.js';
/** The most leases that one log entry expires. All releases must agree on it, so it never changes. */
export const MAX_OVER = 1_000;
/** From feature level 5 on, no further lease ends with that entry once so many keys have. */
export const MAX_OVER_KEYS = 10_000;
/** How many aliases of ended leases are kept, as old versions of keys still refer to those leases. */
const MAX_ENDED_ALIASES = 10_000;
/** All leases. They know no clock: their time is the log's, so that all replicas end them at the same point of it. */
export class Leases {
    #byId = new Map();
    /** The highest number that the store chose. */
    #chosen = 0;
    #ends = new Deadlines();
    /** Leases that are over and wait to be ended, the lowest id first. Sorting them for each entry would take quadratic time. */
    #overdue = new Deadlines();
    /** Leases renewed by an entry without a timestamp. */
    #untimed = new Set();
    /** For display only, not replicated state: other replicas may know more or fewer. */
    #endedAliases = new Map();
    #keysOverhead = 0;
    get overheadBytes() {
        return this.size * LEASE_OVERHEAD_BYTES + this.#keysOverhead;
    }
    get size() {
        return this.#byId.size;
    }
    get chosen() {
        return this.#chosen;
    }
    /** The log time at which {@link advance} next has work; 0 if a lease is overdue or lacks a timestamp. */
    get dueAt() {
        return this.#untimed.size > 0 || this.#overdue.first !== undefined ? 0 : this.#ends.earliest;
    }
    get(id) {
        return this.#byId.get(id);
    }
    /** In the order of their ids. */
    all() {
        return [...this.#byId.values()].sort((a, b) => a.id - b.id);
    }
    /** A number for the next lease. */
    choose() {
        while (this.#byId.has(this.#chosen + 1))
            this.#chosen++;
        return this.#chosen + 1;
    }
    /** A lease's alias, also for a while after it has ended; null if it has none. */
    aliasOf(id) {
        return this.#byId.get(id)?.alias ?? this.#endedAliases.get(id) ?? null;
    }
    /** Begins a lease, or one that was captured, of a number that is free. */
    add(id, ttlMs, now, alias = null) {
        const lease = { id, ttlMs, alias, endsAt: null, isInherited: false, keys: new Set() };
        this.#byId.set(id, lease);
        this.renew(lease, now === null ? null : now + ttlMs);
        return lease;
    }
    /** The store chose this number, and will not choose it again. */
    take(chosen) {
        this.#chosen = chosen;
    }
    /** All leases become inherited ones, and new ones get numbers above `floor`. */
    inherit(floor) {
        this.#chosen = floor;
        for (const lease of this.#byId.values()) {
            lease.isInherited = true;
            this.renew(lease, null);
        }
    }
    /** Lets a lease end at `endsAt`, be it later or earlier than before. */
    renew(lease, endsAt) {
        lease.endsAt = endsAt;
        this.#overdue.delete(lease);
        if (endsAt === null) {
            this.#untimed.add(lease);
            this.#ends.delete(lease);
        }
        else {
            this.#untimed.delete(lease);
            this.#ends.set(lease, endsAt);
        }
    }
    /** Removes a lease. The caller deletes its keys. */
    remove(lease) {
        this.#byId.delete(lease.id);
        this.#ends.delete(lease);
        this.#overdue.delete(lease);
        this.#untimed.delete(lease);
        if (lease.alias === null)
            return;
        this.#endedAliases.set(lease.id, lease.alias);
        if (this.#endedAliases.size <= MAX_ENDED_ALIASES)
            return;
        for (const oldest of this.#endedAliases.keys()) {
            this.#endedAliases.delete(oldest);
            return;
        }
    }
    /** Puts a lease back that was removed. */
    restore(lease) {
        this.#byId.set(lease.id, lease);
        this.renew(lease, lease.endsAt);
    }
    /**
     * Advances to `now` and returns a bounded number of expired leases, lowest id first. The caller must remove
     * them.
     */
    advance(now, level) {
        for (const lease of this.#untimed)
            this.renew(lease, now + lease.ttlMs);
        for (const lease of this.#ends.dueBy(now)) {
            this.#ends.delete(lease);
            this.#overdue.set(lease, lease.id);
        }
        const over = [];
        let keysLeft = level >= WORK_LIMITS_LEVEL ? MAX_OVER_KEYS : Infinity;
        while (this.#overdue.first !== undefined && over.length < MAX_OVER && keysLeft > 0) {
            const lease = this.#overdue.first;
            this.#overdue.delete(lease);
            over.push(lease);
            keysLeft -= lease.keys.size;
        }
        return over;
    }
    /** The lease may be absent: restoring a snapshot replays old changes, whose leases may have ended since. */
    attach(id, key) {
        this.#keysOverhead += leasedKeyOverhead(key.length);
        this.#byId.get(id)?.keys.add(keyToString(key));
    }
    detach(id, key) {
        this.#keysOverhead -= leasedKeyOverhead(key.length);
        this.#byId.get(id)?.keys.delete(keyToString(key));
    }
}
/** The keys of a lease, in their order. */
export function keysOf({ keys }) {
    return [...keys].sort().map((key) => Buffer.from(key, 'latin1'));
}
//# sourceMappingURL=leases.js.map