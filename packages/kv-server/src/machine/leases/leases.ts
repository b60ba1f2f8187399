import { keyToString } from '../bytes.ts';
import { WORK_LIMITS_LEVEL } from '../entries/level.ts';
import type { LeasedKeys } from '../keys/leased-keys.ts';
import { LEASE_OVERHEAD_BYTES, leasedKeyOverhead } from '../keys/overhead.ts';
import { Deadlines } from './deadlines.ts';

/** Leases that end with one entry of the log. Replicas of all releases must agree on it, so it never changes. */
export const MAX_OVER = 1_000;
/** From feature level 5 on, no further lease ends with that entry once so many keys have. */
export const MAX_OVER_KEYS = 10_000;

/** Ended leases whose aliases are still known: what the history of keys tells names them. */
const MAX_ENDED_ALIASES = 10_000;

/** Keys that end together, unless somebody says in time that they are still wanted. */
export interface Lease {
  readonly id: number;
  readonly ttlMs: number;
  /** What others know it by; null where it has only its id. */
  readonly alias: Uint8Array | null;
  /** The log time at which it ends; null where it was renewed at a time that nobody knows, until the next one is known. */
  endsAt: number | null;
  /**
   * It was granted by the cluster from whose data this one was made. Its owner may have done things under it that these data lack, so
   * it cannot be renewed or get more keys. It lasts its time once more, as an owner that has not noticed yet still counts on it.
   */
  isInherited: boolean;
  /** One character per byte. */
  readonly keys: Set<string>;
}

/** All leases. They know no clock: their time is the log's, so that all replicas end them at the same point of it. */
export class Leases implements LeasedKeys {
  readonly #byId = new Map<number, Lease>();
  /** The highest number that the store chose. */
  #chosen = 0;
  readonly #ends = new Deadlines<Lease>();
  /** Leases that are over and wait to be ended, the lowest id first. Sorting them for each entry would take quadratic time. */
  readonly #overdue = new Deadlines<Lease>();
  /** Renewed at a time that nobody knows. */
  readonly #untimed = new Set<Lease>();
  /** Only for showing them, and no part of the state: other replicas may know more of them, or fewer. */
  readonly #endedAliases = new Map<number, Uint8Array>();
  #keysOverhead = 0;

  get overheadBytes(): number {
    return this.size * LEASE_OVERHEAD_BYTES + this.#keysOverhead;
  }

  get size(): number {
    return this.#byId.size;
  }

  get chosen(): number {
    return this.#chosen;
  }

  /** When something is to be seen to next, in log time: at once where a time is not known. */
  get dueAt(): number {
    return this.#untimed.size > 0 || this.#overdue.first !== undefined ? 0 : this.#ends.earliest;
  }

  get(id: number): Lease | undefined {
    return this.#byId.get(id);
  }

  /** In the order of their ids. */
  all(): readonly Lease[] {
    return [...this.#byId.values()].sort((a, b) => a.id - b.id);
  }

  /** A number for the next lease. */
  choose(): number {
    while (this.#byId.has(this.#chosen + 1)) this.#chosen++;
    return this.#chosen + 1;
  }

  /** What others know a lease by, also for a while after its end; null where it has only its id. */
  aliasOf(id: number): Uint8Array | null {
    return this.#byId.get(id)?.alias ?? this.#endedAliases.get(id) ?? null;
  }

  /** Begins a lease, or one that was captured, of a number that is free. */
  add(id: number, ttlMs: number, now: number | null, alias: Uint8Array | null = null): Lease {
    const lease: Lease = { id, ttlMs, alias, endsAt: null, isInherited: false, keys: new Set() };
    this.#byId.set(id, lease);
    this.renew(lease, now === null ? null : now + ttlMs);
    return lease;
  }

  /** The store chose this number, and will not choose it again. */
  take(chosen: number): void {
    this.#chosen = chosen;
  }

  /** All leases become inherited ones, and new ones get numbers above `floor`. */
  inherit(floor: number): void {
    this.#chosen = floor;
    for (const lease of this.#byId.values()) {
      lease.isInherited = true;
      this.renew(lease, null);
    }
  }

  /** Lets a lease end at `endsAt`, be it later or earlier than before. */
  renew(lease: Lease, endsAt: number | null): void {
    lease.endsAt = endsAt;
    this.#overdue.delete(lease);
    if (endsAt === null) {
      this.#untimed.add(lease);
      this.#ends.delete(lease);
    } else {
      this.#untimed.delete(lease);
      this.#ends.set(lease, endsAt);
    }
  }

  /** Ends a lease. Its keys are for others to delete. */
  remove(lease: Lease): void {
    this.#byId.delete(lease.id);
    this.#ends.delete(lease);
    this.#overdue.delete(lease);
    this.#untimed.delete(lease);
    if (lease.alias === null) return;
    this.#endedAliases.set(lease.id, lease.alias);
    if (this.#endedAliases.size <= MAX_ENDED_ALIASES) return;
    for (const oldest of this.#endedAliases.keys()) {
      this.#endedAliases.delete(oldest);
      return;
    }
  }

  /** Puts a lease back that was removed. */
  restore(lease: Lease): void {
    this.#byId.set(lease.id, lease);
    this.renew(lease, lease.endsAt);
  }

  /** It is `now`. Returns leases that are over, which the caller must remove: those with the lowest ids, where there are many. */
  advance(now: number, level: number): readonly Lease[] {
    for (const lease of this.#untimed) this.renew(lease, now + lease.ttlMs);
    for (const lease of this.#ends.dueBy(now)) {
      this.#ends.delete(lease);
      this.#overdue.set(lease, lease.id);
    }
    const over: Lease[] = [];
    let keysLeft = level >= WORK_LIMITS_LEVEL ? MAX_OVER_KEYS : Infinity;
    while (this.#overdue.first !== undefined && over.length < MAX_OVER && keysLeft > 0) {
      const lease = this.#overdue.first;
      this.#overdue.delete(lease);
      over.push(lease);
      keysLeft -= lease.keys.size;
    }
    return over;
  }

  /** Where a snapshot is read, what happened comes again: the lease may have ended since, and the key with it. */
  attach(id: number, key: Uint8Array): void {
    this.#keysOverhead += leasedKeyOverhead(key.length);
    this.#byId.get(id)?.keys.add(keyToString(key));
  }

  detach(id: number, key: Uint8Array): void {
    this.#keysOverhead -= leasedKeyOverhead(key.length);
    this.#byId.get(id)?.keys.delete(keyToString(key));
  }
}

/** The keys of a lease, in their order. */
export function keysOf({ keys }: Lease): readonly Uint8Array[] {
  return [...keys].sort().map((key) => Buffer.from(key, 'latin1'));
}
