import type { LeasedKeys } from '../keys/leased-keys.ts';
import { LEASE_OVERHEAD_BYTES, leasedKeyOverhead } from '../keys/overhead.ts';
import { rulesAt } from '../level-rules.ts';
import type { Captured } from '../snapshot/write-snapshot.ts';
import { captureLeases } from './capture-leases.ts';
import { Deadlines } from './deadlines.ts';
import { KeySet } from './key-set.ts';

/** The most leases that one log entry expires. All releases must agree on it, so it never changes. */
export const MAX_OVER = 1_000;
/** From feature level 5 on, an entry expires no more leases once it has deleted this many keys. */
export const MAX_OVER_KEYS = 10_000;

/**
 * The number of aliases that are kept after their leases have ended, because old versions of keys still refer to those
 * leases.
 */
const MAX_ENDED_ALIASES = 10_000;

/** A set of keys that are deleted together unless a client renews the lease in time. */
export interface Lease {
  readonly id: number;
  readonly ttlMs: number;
  /** The id that external clients use for the lease; null if it has only its own id. */
  readonly alias: Uint8Array | null;
  /** The expiry in log time. Null after a renewal without a timestamp, until the next timestamped entry. */
  endsAt: number | null;
  /**
   * Whether the lease was granted by the cluster that this cluster was restored or recovered from. The holder may have
   * made writes that the restored data lacks, so such a lease cannot be renewed or get more keys. It still lasts for
   * one more TTL, because a holder that has not noticed the change yet may rely on it.
   */
  isInherited: boolean;
  readonly keys: KeySet;
}

/**
 * All leases. They use only log time and never a clock, so that all replicas expire a lease at the same point in the
 * log.
 */
export class Leases implements LeasedKeys {
  readonly #byId = new Map<number, Lease>();
  /** The highest lease id that the store has chosen itself. */
  #chosen = 0;
  /** The deadlines of all leases. The deadline is Infinity for a lease that was renewed without a timestamp. */
  readonly #ends = new Deadlines<Lease>();
  /** Leases renewed by an entry without a timestamp. */
  readonly #untimed = new Set<Lease>();
  /**
   * The aliases of ended leases. They are for display only and are not replicated, so other replicas may know more or
   * fewer of them.
   */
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

  /** The log time at which {@link advance} next has work; 0 if a lease lacks a timestamp. */
  get dueAt(): number {
    return this.#untimed.size > 0 ? 0 : this.#ends.earliest;
  }

  get(id: number): Lease | undefined {
    return this.#byId.get(id);
  }

  /** All leases, in the order of their ids. */
  all(): readonly Lease[] {
    return this.#ends.dueBy(Infinity);
  }

  /** @internal */
  capture(): Captured['leases'] {
    return captureLeases(this.all());
  }

  /** Finds an unused id for the next lease. */
  choose(): number {
    while (this.#byId.has(this.#chosen + 1)) this.#chosen++;
    return this.#chosen + 1;
  }

  /** A lease's alias, also for a while after it has ended; null if it has none. */
  aliasOf(id: number): Uint8Array | null {
    return this.#byId.get(id)?.alias ?? this.#endedAliases.get(id) ?? null;
  }

  /** Adds a new lease, or a lease from a snapshot. Its number must be free. */
  add(id: number, ttlMs: number, now: number | null, alias: Uint8Array | null = null): Lease {
    const lease: Lease = { id, ttlMs, alias, endsAt: null, isInherited: false, keys: new KeySet() };
    this.#byId.set(id, lease);
    this.renew(lease, now === null ? null : now + ttlMs);
    return lease;
  }

  /** Records that the store has chosen this id, so that it does not choose the id again. */
  take(chosen: number): void {
    this.#chosen = chosen;
  }

  /** Marks all leases as inherited, and makes new leases get ids above `floor`. */
  inherit(floor: number): void {
    this.#chosen = floor;
    for (const lease of this.#byId.values()) {
      lease.isInherited = true;
      this.renew(lease, null);
    }
  }

  /** Sets a lease's expiry to `endsAt`, which may be later or earlier than before. */
  renew(lease: Lease, endsAt: number | null): void {
    lease.endsAt = endsAt;
    this.#ends.set(lease, endsAt ?? Infinity);
    if (endsAt === null) this.#untimed.add(lease);
    else this.#untimed.delete(lease);
  }

  /**
   * Removes a lease. The caller deletes the lease's keys afterwards. In this order, the keys need not be detached from
   * the lease one by one.
   */
  remove(lease: Lease): void {
    this.#byId.delete(lease.id);
    this.#ends.delete(lease);
    this.#untimed.delete(lease);
    if (lease.alias === null) return;
    this.#endedAliases.set(lease.id, lease.alias);
    if (this.#endedAliases.size <= MAX_ENDED_ALIASES) return;
    for (const oldest of this.#endedAliases.keys()) {
      this.#endedAliases.delete(oldest);
      return;
    }
  }

  /** Restores a lease that was removed. */
  restore(lease: Lease): void {
    this.#byId.set(lease.id, lease);
    this.renew(lease, lease.endsAt);
  }

  /**
   * Advances to `now` and returns a bounded number of expired leases, lowest id first. The caller must remove
   * them.
   */
  advance(now: number, level: number): readonly Lease[] {
    for (const lease of this.#untimed) this.renew(lease, now + lease.ttlMs);
    const over: Lease[] = [];
    let keysLeft = rulesAt(level).limitsWork ? MAX_OVER_KEYS : Infinity;
    for (const lease of this.#ends.dueBy(now, MAX_OVER)) {
      if (keysLeft <= 0) break;
      over.push(lease);
      keysLeft -= lease.keys.weight;
    }
    return over;
  }

  /**
   * Attaches a key to a lease. The lease may be absent if its revocation is being rolled back, or if a snapshot replays
   * an old change.
   */
  attach(id: number, key: Uint8Array): void {
    this.#keysOverhead += leasedKeyOverhead(key.length);
    this.#byId.get(id)?.keys.add(key);
  }

  detach(id: number, key: Uint8Array): void {
    this.#keysOverhead -= leasedKeyOverhead(key.length);
    this.#byId.get(id)?.keys.delete(key);
  }
}

/** The keys of a lease, sorted. */
export function keysOf({ keys }: Lease): readonly Uint8Array[] {
  return [...keys].sort().map((key) => Buffer.from(key, 'latin1'));
}
