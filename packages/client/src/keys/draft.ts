import { forCaller, invalidArgument, SeaworthyError } from '../errors.ts';
import { ANY, optionsCheck } from '../system/check-options.ts';
import { binaryString, compareBytes } from '../util/byte-strings.ts';
import { MAX_ACTIONS, toRange, toTransaction } from '../wire/index.ts';
import type { Action, Comparison, Condition, Encoding, KeyRange, Transaction } from '../wire/index.ts';
import type { Backend } from './backend.ts';
import { valueBytes, type Bytes } from './bytes.ts';
import type { KeyValue } from './key-value.ts';
import { keysIn, rangeAfter, type ListOptions } from './list.ts';
import { writtenItem, type WrittenValue } from './plain-item.ts';
import { isLeaseFor, newLeaseFor, type ExpiryOptions } from './put-keys.ts';
import { contains, ReadSet, type Interval } from './read-set.ts';
import type { TransactionDeadline } from './transaction-deadline.ts';
import { onlyOutcome } from './transaction-results.ts';
import { checkBounds, checkExpiry, checkPlan, SCAN_RULES } from './validate.ts';

/** A key as a transaction reads it. A key that the transaction itself has written has no revisions yet. */
export type DraftItem = WrittenValue & Partial<KeyValue>;

export type DraftListOptions = Pick<ListOptions, 'prefix' | 'from' | 'to' | 'limit' | 'reverse' | 'keysOnly'>;

/** A buffered put, or a deletion if `value` is null. `key` includes the scope. */
interface Write {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
  readonly lease: number;
}

type Read = Omit<Extract<Action, { do: 'get' }>, 'do' | 'revision'>;

interface Page {
  readonly items: readonly KeyValue[];
  readonly next: Uint8Array | null;
}

const checkListOptions = optionsCheck<DraftListOptions>(SCAN_RULES);
const checkPutOptions = optionsCheck<Pick<ExpiryOptions, 'lease' | 'ttlMs'>>({ lease: ANY, ttlMs: ANY });
/** For methods that take no options, but can be given some in plain JavaScript. */
export const checkNoOptions = optionsCheck<object>({});
const NO_VALUE = new Uint8Array(0);

/**
 * An optimistic transaction in progress: reads see the store at one revision, plus the
 * transaction's own writes. Writes are buffered until the transaction's function has returned.
 * After that, every method throws `invalid_argument`.
 */
export class Draft {
  readonly #backend: Backend;
  readonly #encoding: Encoding<Bytes>;
  readonly #deadline: TransactionDeadline;
  readonly #reads = new ReadSet();
  /** The results of `get`. Both maps are keyed by the `binaryString` of the whole key. */
  readonly #found = new Map<string, KeyValue | null>();
  readonly #writes = new Map<string, Write>();
  /** The leases that the commit will grant, keyed by their TTLs. */
  readonly #grants = new Map<number, number>();
  /** The lease of each key that was read with `get` or `list`, if the key has a lease. */
  readonly #leases = new Map<string, number>();
  readonly #checks: Comparison[] = [];
  /** The revision of the first read; null before it. */
  #revision: number | null = null;
  /** The first read, which fixes the revision, while it is in flight. */
  #choosing: Promise<unknown> | null = null;
  #hasEnded = false;

  /** @internal */
  constructor(backend: Backend, encoding: Encoding<Bytes>, deadline: TransactionDeadline) {
    this.#backend = backend;
    this.#encoding = encoding;
    this.#deadline = deadline;
  }

  /** The value of a key, as text and as bytes; null if the key does not exist. */
  get(key: Bytes): Promise<DraftItem | null>;
  async get(key: Bytes, options?: unknown): Promise<DraftItem | null> {
    this.#checkOpen('get');
    checkNoOptions('tx.get', options);
    const whole = this.#wholeKey(key);
    const name = binaryString(whole);
    const write = this.#writes.get(name);
    if (write !== undefined) return this.#itemOf(write, 'values');
    const known = this.#found.get(name);
    if (known !== undefined) return known;
    const range = { key: whole, end: null };
    const [found = null] = (await this.#read({ range, limit: 0, reverse: false, want: 'values' }, key)).items;
    this.#found.set(name, found);
    this.#noteLease(whole, found?.lease);
    this.#reads.addKey(whole, found?.modRevision ?? 0);
    return found;
  }

  /**
   * The keys of a range in order, with the writes that the transaction made before the iteration
   * began. The transaction conflicts if a key is inserted, changed or deleted in the part that it
   * has iterated over.
   */
  list(options: DraftListOptions = {}): AsyncGenerator<DraftItem, void, undefined> {
    this.#checkOpen('list');
    checkListOptions('tx.list', options);
    checkBounds('a range', options);
    const { limit = Infinity, reverse = false, keysOnly = false } = options;
    const { key, end } = toRange(keysIn(options), this.#encoding);
    const range = { key: new Uint8Array(key), end: new Uint8Array(end ?? NO_VALUE) };
    return this.#scan(range, { limit, reverse, want: keysOnly ? 'keys' : 'values' });
  }

  put(key: Bytes, value: Bytes, options: Pick<ExpiryOptions, 'lease' | 'ttlMs'> = {}): void {
    this.#checkOpen('put');
    checkPutOptions('tx.put', options);
    const whole = this.#wholeKey(key);
    const lease = this.#leaseOf(whole, options);
    const write = { key: whole, value: new Uint8Array(valueBytes(value)), lease };
    this.#writes.set(binaryString(write.key), write);
  }

  delete(key: Bytes): void;
  delete(key: Bytes, options?: unknown): void {
    this.#checkOpen('delete');
    checkNoOptions('tx.delete', options);
    const whole = this.#wholeKey(key);
    this.#writes.set(binaryString(whole), { key: whole, value: null, lease: 0 });
  }

  /**
   * Makes the commit depend on a condition, such as `lock.held`. The condition is evaluated in the store, before the
   * transaction's own writes. If it does not hold, the call fails with `condition_failed`, and the function does not
   * run again.
   */
  check(condition: Condition<Bytes>): void {
    this.#checkOpen('check');
    const plan = { if: [condition] };
    checkPlan(plan);
    const key = (bytes: Bytes): Uint8Array => this.#wholeKey(bytes);
    const value = (bytes: Bytes): Uint8Array => new Uint8Array(valueBytes(bytes));
    this.#checks.push(...toTransaction(plan, { scope: this.#encoding.scope, key, value }).if);
  }

  /** @internal */
  end(): void {
    this.#hasEnded = true;
  }

  /**
   * @internal Builds the commit: the writes, on the condition that nothing that was read has changed. Returns null if
   * there is nothing to commit. The conditions from `check` go into a nested transaction, which is the first action.
   */
  toCommit(): Transaction | null {
    if (this.#writes.size + this.#checks.length === 0) return null;
    const revision = this.#revision ?? 0;
    const conditions = this.#reads.conditions(revision);
    const writes = this.#actions();
    const nested: Action[] =
      this.#checks.length === 0 ? [] : [{ do: 'choose', if: this.#checks, then: writes, else: [] }];
    // A restore may bring back a deleted key with its old revision, which a range's condition would not detect. After a
    // restore, this extra read fails with `compacted`.
    const probes = [...this.#reads.ranges.values()]
      .slice(0, 1)
      .map((range): Action => ({ do: 'get', range, limit: 1, revision, reverse: false, want: 'count' }));
    const size = conditions.length + this.#checks.length + writes.length + nested.length + probes.length;
    if (size > MAX_ACTIONS)
      throw new SeaworthyError(
        'transaction_too_large',
        `the transaction has read ${conditions.length} keys and ranges and writes ${this.#writes.size} keys, ` +
          `so its commit has ${size} conditions and actions; the maximum is ${MAX_ACTIONS}`,
      );
    return { if: conditions, then: [...(nested.length === 0 ? writes : nested), ...probes], else: [] };
  }

  /** @internal The leases of earlier writes with `ttlMs` that the commit replaces, and may leave empty. */
  get replacedLeases(): readonly number[] {
    if (this.#grants.size === 0) return [];
    return [...this.#writes].flatMap(([name, { key, lease }]) => {
      const old = this.#leases.get(name) ?? 0;
      return old !== lease && isLeaseFor(key, old) ? [old] : [];
    });
  }

  /** @internal */
  get writtenKeys(): readonly Uint8Array[] {
    return [...this.#writes.values()].map(({ key }) => key);
  }

  /** @internal Whether `check` was called. */
  get hasChecks(): boolean {
    return this.#checks.length > 0;
  }

  /**
   * @internal The names of the keys and ranges that the transaction both reads and writes. Two overlapping attempts
   * conflict if they share one of these names.
   */
  get contested(): readonly string[] {
    return this.#reads.changedBy(this.#writes);
  }

  #noteLease(key: Uint8Array, lease = 0): void {
    if (lease !== 0) this.#leases.set(binaryString(key), lease);
  }

  #leaseOf(key: Uint8Array, options: ExpiryOptions): number {
    const { lease, ttlMs } = checkExpiry(options);
    if (ttlMs === Infinity) return lease;
    const granted = this.#grants.get(ttlMs) ?? newLeaseFor(this.#backend, key);
    this.#grants.set(ttlMs, granted);
    return granted;
  }

  #actions(): Action[] {
    const writes = [...this.#writes];
    const grants = [...this.#grants]
      .filter(([, granted]) => writes.some(([, { lease }]) => lease === granted))
      .map(([ttlMs, lease]): Action => ({ do: 'grant', lease, ttlMs }));
    // A key that is put with its current lease keeps it. Attaching it again would fail for a lease from before a restore.
    const changes = writes.map(([name, write]) => toAction(write, this.#leases.get(name) === write.lease));
    return [...grants, ...changes];
  }

  async *#scan(range: Interval, read: Omit<Read, 'range'>): AsyncGenerator<DraftItem, void, undefined> {
    this.#checkOpen('list');
    if (read.limit === 0) return;
    const scan = this.#reads.beginScan();
    let left = read.limit;
    for await (const [key, item] of this.#merge(range, read)) {
      // The range need not include the last key, which either has a condition of its own or was written by this
      // transaction.
      scan.covered = read.reverse ? { key, end: range.end } : { key: range.key, end: key };
      if (item.modRevision !== undefined) this.#reads.addKey(key, item.modRevision);
      this.#noteLease(key, item.lease);
      yield item;
      this.#checkOpen('list');
      if (--left === 0) return;
    }
    scan.covered = range;
  }

  /**
   * Merges the store's keys with the transaction's writes, which take precedence. Yields each item with its full key.
   */
  async *#merge(
    range: Interval,
    { limit, reverse, want }: Omit<Read, 'range'>,
  ): AsyncGenerator<readonly [Uint8Array, DraftItem], void, undefined> {
    const order = (a: Uint8Array, b: Uint8Array): number => (reverse ? -1 : 1) * compareBytes(a, b);
    // Sorted in reverse, so that the next write is at the end of the array.
    const writes = [...this.#writes.values()]
      .filter(({ key }) => contains(range, key))
      .sort((a, b) => order(b.key, a.key));
    const hidden = new Set(writes.map(({ key }) => binaryString(key)));
    const writesBefore = (bound: Uint8Array | null): (readonly [Uint8Array, DraftItem])[] => {
      const kept = bound === null ? 0 : writes.findLastIndex(({ key }) => order(key, bound) > 0) + 1;
      return writes
        .splice(kept)
        .reverse()
        .flatMap((write) => {
          const item = this.#itemOf(write, want);
          return item === null ? [] : [[write.key, item] as const];
        });
    };
    const most = limit === Infinity ? 0 : Math.min(Number.MAX_SAFE_INTEGER, limit + hidden.size);
    for (let rest: KeyRange | null = range; rest !== null;) {
      const { items, next }: Page = await this.#read({ range: rest, limit: most, reverse, want });
      for (const item of items) {
        const key = this.#wholeKey(item.keyBytes);
        for (const written of writesBefore(key)) yield written;
        if (!hidden.has(binaryString(key))) yield [key, item];
      }
      rest = rangeAfter(rest, next, reverse);
    }
    yield* writesBefore(null);
  }

  /** Concurrent reads wait for the first one; otherwise each would see a different revision. */
  async #read(read: Read, key?: Bytes): Promise<Page> {
    while (this.#choosing !== null) await this.#choosing;
    const page = this.#query(read);
    const chosen = (): null => (this.#choosing = null);
    if (this.#revision === null) this.#choosing = page.then(chosen, chosen);
    try {
      return await page;
    } catch (error) {
      throw forCaller(error, key);
    }
  }

  async #query(read: Read): Promise<Page> {
    // The store was empty, and revision 0 in a request would mean the current state.
    if (this.#revision === 0) return { items: [], next: null };
    const get: Action = { do: 'get', ...read, revision: this.#revision ?? 0 };
    const answer = await this.#deadline.send('transaction.read', { if: [], then: [get], else: [] });
    this.#revision ??= answer.revision;
    return onlyOutcome(answer, 'get', this.#encoding.scope.length, this.#revision);
  }

  #itemOf({ key, value }: Write, want: Read['want']): DraftItem | null {
    if (value === null) return null;
    return writtenItem(key.subarray(this.#encoding.scope.length), want === 'values' ? value : NO_VALUE);
  }

  /** A copy, because the caller may reuse its buffer before the transaction is sent. */
  #wholeKey(key: Bytes): Uint8Array {
    return new Uint8Array(this.#encoding.key(key));
  }

  #checkOpen(method: string): void {
    if (this.#hasEnded)
      throw invalidArgument(
        `tx.${method} was called after the transaction had ended; await everything inside its function`,
      );
  }
}

function toAction({ key, value, lease }: Write, keepsLease: boolean): Action {
  if (value === null) return { do: 'delete', range: { key, end: null }, previous: false };
  const put = { do: 'put', key, value, lease, previous: false } as const;
  return keepsLease ? { ...put, lease: 0, keeps: { value: false, lease: true } } : put;
}
