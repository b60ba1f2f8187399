import { mayBeLong } from '../../api/etcd/lease-ids.ts';
import { EVERY_KEY, type Identity } from '../access/identity.ts';
import { covers, type Interval } from '../access/permissions.ts';
import { ApiError, requestJson } from '../api.ts';
import type { Bytes } from '../keys/bytes.ts';
import { ReadCache } from '../read-cache.ts';
import { endOf } from './countdown.ts';
import { numberOfId } from './lease-id.ts';
import { intervalOfLock, lockNameOf, queueOf, type Queue } from './locks.ts';

export interface Lifetime {
  readonly ttlMs: number;
  /** When the lease ends, on the clock of `performance.now()`. */
  readonly endsAt: number;
}

/** All leases, and the locks that were found among them. */
export interface Survey {
  readonly ids: readonly number[];
  readonly lockNames: readonly Bytes[];
  /** Whether the search for locks left something out. */
  readonly isPartial: boolean;
  /** When the survey was made, on the clock of `performance.now()`. */
  readonly at: number;
}

/**
 * A lock whose holder cannot be determined, because the user lacks rights or because too many keys share its prefix.
 */
export interface UnreadQueue {
  readonly name: Bytes;
  readonly why: 'rights' | 'size';
}

export type KeysByLease = ReadonlyMap<number, readonly Bytes[]>;

interface LeaseResult {
  readonly lease: number;
  readonly ttlMs: number;
  readonly leftMs: number;
  readonly keys?: readonly string[];
}

interface RangeResult {
  readonly items: readonly { key: string; value?: string; lease?: number; createRevision: number }[];
  readonly more: boolean;
}

/**
 * The maximum number of leases or ranges in one transaction. It is also the number of leases that are searched for
 * locks automatically.
 */
export const BATCH = 1_000;
/** Once a transaction has listed this many keys, the server refuses it if it lists the keys of another lease. */
const BATCH_KEYS = 10_000;
/**
 * The delay before a read is repeated grows by these amounts for each id or key in its answer, and for each of its
 * actions.
 */
const MS_PER_ITEM = 0.5;
const MS_PER_ACTION = 5;
const BYTES_PER_ITEM = 100;

const cache = new ReadCache();
/**
 * The last known number of keys of each large lease. These numbers are used to keep batches below the server's limit.
 */
const sizes = new Map<number, number>();
/** The lifetimes that were read last. */
let lifetimes: ReadonlyMap<number, Lifetime> = new Map();

export function forgetReads(): void {
  cache.clear();
}

/** Reads leases and locks with the rights of one user. Costly reads are cached. */
export class LeaseReader {
  /**
   * Whether the user may read all keys. If not, the server would refuse to list the keys of some leases, so those keys
   * are found by scanning the ranges that the user may read.
   */
  readonly seesAllKeys: boolean;
  readonly #readable: readonly Interval[];
  readonly #signal: AbortSignal | null;

  constructor({ read }: Identity, end?: AbortSignal) {
    this.seesAllKeys = covers(read, EVERY_KEY);
    this.#readable = read;
    this.#signal = end ?? null;
  }

  /**
   * Lists all leases and looks for locks. No API lists locks, so they are recognized by the keys of their leases. If
   * there are many leases, only those with the lowest and the highest ids are searched.
   */
  survey(): Promise<Survey> {
    return cache.get('survey', async () => {
      const ids = await this.#ids();
      const sample = ids.length <= BATCH ? ids : [...ids.slice(0, BATCH / 2), ...ids.slice(-BATCH / 2)];
      const { keys, isPartial } = this.seesAllKeys
        ? { keys: await this.allKeys(sample), isPartial: sample.length < ids.length }
        : await this.#readableKeys();
      const value = { ids, lockNames: lockNamesIn(keys), isPartial, at: performance.now() };
      return { value, keepMs: (ids.length + countOf(keys)) * MS_PER_ITEM + sample.length * MS_PER_ACTION };
    });
  }

  /** The strict rules let only a user who may read all keys list the leases, so others see the leases of their keys. */
  async #ids(): Promise<readonly number[]> {
    if (!this.seesAllKeys) return [...(await this.#readableKeys()).keys.keys()].sort((a, b) => a - b);
    return (await requestJson<{ leases: number[] }>('v1/leases', { signal: this.#signal })).leases;
  }

  /** Reads the lifetimes of leases. Leases that have ended are left out. */
  async lifetimes(ids: readonly number[]): Promise<ReadonlyMap<number, Lifetime>> {
    const results = await this.#query<LeaseResult>([...new Set(ids)].map((lease) => ({ lease })));
    const now = performance.now();
    return (lifetimes = new Map(
      results
        .filter(({ ttlMs }) => ttlMs > 0)
        .map(({ lease, ttlMs, leftMs }) => [
          lease,
          { ttlMs, endsAt: endOf(leftMs, now, lifetimes.get(lease)?.endsAt) },
        ]),
    ));
  }

  /** The keys of the leases, as far as the user may read them. */
  async keys(ids: readonly number[]): Promise<KeysByLease> {
    if (!this.seesAllKeys) return (await this.#readableKeys()).keys;
    return await cache.get(`keys ${ids.join()}`, async () => {
      const value = await this.allKeys(ids);
      return { value, keepMs: countOf(value) * MS_PER_ITEM };
    });
  }

  /** The current keys of at most {@link BATCH} leases. Rejects unless the user may read them all. */
  async allKeys(ids: readonly number[]): Promise<KeysByLease> {
    const found = new Map<number, readonly Bytes[]>();
    for (let start = 0, most = ids.length; start < ids.length;) {
      let room = BATCH_KEYS;
      const batch = ids.slice(start, start + most).filter((id) => {
        const fits = room > 0;
        room -= sizes.get(id) ?? 0;
        return fits;
      });
      try {
        const results = await this.#query<LeaseResult>(batch.map((lease) => ({ lease, keys: true })));
        for (const { lease, keys = [] } of results) {
          found.set(lease, keys.map(atob));
          if (keys.length * BATCH >= BATCH_KEYS) sizes.set(lease, keys.length);
          else sizes.delete(lease);
        }
        start += batch.length;
        most *= 2;
      } catch (error) {
        if (batch.length === 1 || !(error instanceof ApiError) || error.code !== 'transaction_too_large')
          throw error;
        most = Math.ceil(batch.length / 8);
      }
    }
    return found;
  }

  async queue(name: Bytes): Promise<Queue | UnreadQueue> {
    const interval = intervalOfLock(name);
    if (!covers(this.#readable, interval)) return { name, why: 'rights' };
    return await cache.get<Queue | UnreadQueue>(`queue ${name}`, async () => {
      const [result] = await this.#query<RangeResult>([{ get: rangeOf(interval) }]);
      const keys = (result?.items ?? []).map(({ key, value = '', lease = 0, createRevision }) => {
        return { key: atob(key), value: atob(value), lease, createRevision };
      });
      const items = keys.reduce((sum, { value }) => sum + 1 + value.length / BYTES_PER_ITEM, 0);
      const value = result?.more === true ? ({ name, why: 'size' } as const) : queueOf(name, keys);
      return { value, keepMs: items * MS_PER_ACTION };
    });
  }

  /** The id by which etcd's clients know a lease. A long id can only be found in the list of all leases. */
  async etcdId(lease: number): Promise<bigint> {
    if (!mayBeLong(lease)) return BigInt(lease);
    return await cache.get(`etcd ${lease}`, async () => {
      const options = { method: 'POST', body: '{}', signal: this.#signal };
      const { leases = [] } = await requestJson<{ leases?: { ID: string }[] }>('v3/lease/leases', options);
      const found = leases.find(({ ID }) => numberOfId(BigInt(ID)) === lease);
      return { value: BigInt(found?.ID ?? lease), keepMs: Infinity };
    });
  }

  #readableKeys(): Promise<{ readonly keys: KeysByLease; readonly isPartial: boolean }> {
    return cache.get('readable', async () => {
      const ranges = this.#readable.slice(0, BATCH);
      const results = await this.#query<RangeResult>(
        ranges.map((interval) => ({ get: rangeOf(interval), want: 'keys' })),
      );
      const items = results.flatMap((result) => result.items);
      const keys = new Map<number, Bytes[]>();
      for (const { key, lease } of items) {
        if (lease === undefined) continue;
        if (!keys.has(lease)) keys.set(lease, []);
        keys.get(lease)?.push(atob(key));
      }
      const isPartial = ranges.length < this.#readable.length || results.some(({ more }) => more);
      return { value: { keys, isPartial }, keepMs: (items.length + ranges.length) * MS_PER_ACTION };
    });
  }

  /** A transaction that only reads. Unlike `GET /v1/leases/ID`, it does not fail for a lease that has ended. */
  async #query<Result>(then: readonly object[]): Promise<readonly Result[]> {
    if (then.length === 0) return [];
    const body = JSON.stringify({ encoding: 'base64', keyEncoding: 'base64', then });
    const options = { method: 'POST', body, signal: this.#signal };
    return (await requestJson<{ results: readonly Result[] }>('v1/txn', options)).results;
  }
}

function rangeOf({ from, to }: Interval): object {
  return { from: btoa(from), to: to === null ? undefined : btoa(to) };
}

function countOf(keys: KeysByLease): number {
  return [...keys.values()].reduce((sum, { length }) => sum + length, 0);
}

export function lockNamesIn(keys: KeysByLease): readonly Bytes[] {
  return [
    ...new Set([...keys].flatMap(([lease, own]) => own.flatMap((key) => lockNameOf(key, lease) ?? []))),
  ];
}
