import { ApiError, requestJson } from '../api.ts';
import { requestChange } from '../check-in.ts';
import { encode, percentEncoded, type Bytes } from './bytes.ts';

/** A version of a key. */
export interface Item {
  readonly key: Bytes;
  /** Empty if only keys were read. */
  readonly value: Bytes;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  /** The key's lease, or 0 if it has none. */
  readonly lease: number;
}

/** The keys from `from` (inclusive) to `to` (exclusive). An empty `to` means no upper bound. */
export interface Range {
  readonly from: Bytes;
  readonly to: Bytes;
}

export interface ReadOptions {
  readonly limit?: number;
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
  readonly revision?: number;
}

export interface Batch {
  /** The revision of the store. */
  readonly revision: number;
  readonly items: readonly Item[];
  readonly hasMore: boolean;
}

interface JsonItem extends Omit<Item, 'value' | 'lease'> {
  readonly keyEncoding?: 'base64';
  readonly value?: string;
  readonly lease?: number;
}

interface Answer {
  readonly succeeded: boolean;
  readonly revision: number;
  readonly results: readonly {
    readonly items?: readonly JsonItem[];
    readonly count?: number;
    readonly more?: boolean;
    readonly deleted?: number;
  }[];
}

/**
 * The longest query string that is sent. Proxies refuse longer URLs, so longer keys are sent in the body of a
 * transaction.
 */
const MAX_QUERY_LENGTH = 6_000;

function itemOf({ key, keyEncoding, value = '', lease = 0, ...numbers }: JsonItem): Item {
  const { createRevision, modRevision, version } = numbers;
  const bytes = keyEncoding === 'base64' ? atob(key) : encode(key);
  return { key: bytes, value: atob(value), createRevision, modRevision, version, lease };
}

function queryOf({ from, to }: Range): string {
  return `from=${percentEncoded(from)}&to=${percentEncoded(to)}`;
}

function keysOf({ from, to }: Range): unknown {
  return { from: btoa(from), to: btoa(to) };
}

function requestOf(plan: object): RequestInit {
  return { method: 'POST', body: JSON.stringify({ encoding: 'base64', keyEncoding: 'base64', ...plan }) };
}

function read(plan: object, signal: AbortSignal | null): Promise<Answer> {
  return requestJson('v1/txn', { ...requestOf(plan), signal });
}

function transact(plan: object): Promise<Answer> {
  return requestChange('v1/txn', requestOf(plan));
}

/**
 * Reads keys. Even a single key is read as a range, because `/v1/kv/{key}` omits the lease and cannot address the key
 * `..`.
 */
export class Reader {
  /** Whether the reader uses this server's own copy, which needs no majority but may be stale. */
  readonly isLocal: boolean;
  /** The number of requests so far. */
  requests = 0;
  readonly #signal: AbortSignal | null;

  constructor(signal: AbortSignal | null = null, isLocal = false) {
    this.#signal = signal;
    this.isLocal = isLocal;
  }

  async range(range: Range, options: ReadOptions = {}): Promise<Batch> {
    const query = queryOf(range);
    if (query.length > MAX_QUERY_LENGTH) return await this.#inBody(keysOf(range), options);
    const rest = Object.entries(options).map(([name, value]) => `&${name}=${String(value)}`);
    const { revision, items, next } = await this.#get<{
      readonly revision: number;
      readonly items: readonly JsonItem[];
      readonly next: string | null;
    }>(`${query}&encoding=base64${rest.join('')}`);
    return { revision, items: items.map(itemOf), hasMore: next !== null };
  }

  /** A key; null if it does not exist. */
  async key(key: Bytes, options: Pick<ReadOptions, 'keysOnly' | 'revision'> = {}): Promise<Item | null> {
    const range = { from: key, to: `${key}\0` };
    const inBody = (): Promise<Batch> => this.#inBody(btoa(key), options);
    const { items } = await (queryOf(range).length > MAX_QUERY_LENGTH
      ? inBody()
      : this.range(range, options).catch((error: unknown) => {
          // The end of the range is a byte too long if the key has the maximum length.
          if (error instanceof ApiError && error.code === 'key_too_long') return inBody();
          throw error;
        }));
    return items[0] ?? null;
  }

  /**
   * The number of keys in a range. If the range's bounds are too long for a URL, the keys are counted in a transaction
   * instead. In that case, the result is null if the range has too many keys.
   */
  async count(range: Range): Promise<number | null> {
    const query = queryOf(range);
    if (query.length <= MAX_QUERY_LENGTH)
      return (await this.#get<{ readonly count: number }>(`${query}&count=true`)).count;
    const { results } = await read({ then: [{ get: keysOf(range), want: 'count' }] }, this.#signal);
    return results[0]?.more === false ? (results[0].count ?? null) : null;
  }

  async #get<Body>(query: string): Promise<Body> {
    this.requests++;
    const consistency = this.isLocal ? '&consistency=serializable' : '';
    return await requestJson<Body>(`v1/kv?${query}${consistency}`, { signal: this.#signal });
  }

  async #inBody(get: unknown, { keysOnly = false, ...options }: ReadOptions): Promise<Batch> {
    if (this.isLocal) throw new Error('A key of this length can be read only with a majority.');
    this.requests++;
    const plan = { then: [{ get, ...options, want: keysOnly ? 'keys' : 'values' }] };
    const { revision, results } = await read(plan, this.#signal);
    return { revision, items: (results[0]?.items ?? []).map(itemOf), hasMore: results[0]?.more ?? false };
  }
}

/**
 * The condition that a key has not changed since it was read as `base`. A null `base` means that the key must not
 * exist.
 */
function unchanged(key: Bytes, base: Item | null): unknown {
  return { of: btoa(key), ...(base === null ? { exists: false } : { modRevision: base.modRevision }) };
}

/** Replaces `base`, by default with the same lease. Resolves with the revision, or with null if the key has changed. */
export async function replace(
  key: Bytes,
  value: Bytes,
  base: Item | null,
  lease: number = base?.lease ?? 0,
): Promise<number | null> {
  const then = [{ put: btoa(key), value: btoa(value), ...(lease === 0 ? {} : { lease }) }];
  const { succeeded, revision } = await transact({ if: [unchanged(key, base)], then });
  return succeeded ? revision : null;
}

/** Deletes a key unless it has changed. Resolves with whether the key was deleted. */
export async function remove(item: Item): Promise<boolean> {
  return (await transact({ if: [unchanged(item.key, item)], then: [{ delete: btoa(item.key) }] })).succeeded;
}

/** Deletes a range unless it has a key that was created after `revision`. Resolves with the number of keys, or null. */
export async function removeRange(range: Range, revision: number): Promise<number | null> {
  const keys = keysOf(range);
  const isOld = { of: keys, createRevision: revision + 1, is: 'less' };
  const { succeeded, results } = await transact({ if: [isOld], then: [{ delete: keys }] });
  return succeeded ? (results[0]?.deleted ?? 0) : null;
}

/** Writes without a condition, which needs no right to read. Resolves with the revision. */
export async function write(action: 'put' | 'append', key: Bytes, value: Bytes): Promise<number> {
  return (await transact({ then: [{ [action]: btoa(key), value: btoa(value) }] })).revision;
}

/** Deletes without a condition. Resolves with the revision, or with null if there was no such key. */
export async function removeAny(key: Bytes): Promise<number | null> {
  const { revision, results } = await transact({ then: [{ delete: btoa(key) }] });
  return results[0]?.deleted === 0 ? null : revision;
}
