import type { Action, KeyItem, KeyRange, Outcome } from '@seaworthy/client/wire';

import { RecordList } from '../../machine/keys/record-list.ts';
import { sortInPieces } from '../../machine/keys/sort-in-pieces.ts';
import { LazyList, type List } from '../grpc/lazy-list.ts';
import type { CallContext } from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import { deadlineExceeded, GrpcError } from '../grpc/status.ts';
import { etcdError } from './errors.ts';
import { segmentsOf } from './key-ranges.ts';
import { SORT, TARGETS, type KeyValue, type RangeRequest, type RangeResponse } from './messages.ts';
import { RangeScan, restOf, unread } from './range-scan.ts';
import { isReversed, rangeOf, type EtcdStore } from './store.ts';
import { nearestWhole } from './whole-number.ts';

type Get = Extract<Action, { do: 'get' }>;
type Got = Extract<Outcome, { did: 'get' }>;

/** The longest message that etcd sends and that gRPC clients accept. */
export const MAX_ANSWER_BYTES: number = 2 ** 31;
/**
 * The memory that each key takes while a range is sorted or filtered. The bytes of the key and value stay in the
 * store.
 */
const ITEM_BYTES = 400;
/** A range of up to this many keys is not refused, so that a node short of memory still serves reads. */
const ASSURED_KEYS = 40_000;
const TOO_LITTLE_MEMORY = 'this server has too little memory for the answer (--memory-bytes)';
const KEYS_PER_TICK = 4_096;
const NOTHING = new Uint8Array(0);

export function checkRange({ key }: RangeRequest): void {
  if (key.length === 0) throw etcdError('invalidArgument', 'key is not provided');
}

/**
 * The query plan of an etcd range. Some work, such as sorting by value, is beyond the store itself. As in etcd, that
 * work is done in memory over all keys of the range.
 */
export class RangePlan {
  readonly #request: RangeRequest;
  readonly #limit: number;
  readonly #isSorted: boolean;
  readonly #isWhole: boolean;
  /** The average size in bytes of a key with its value, on the pages after the first. */
  bytesPerKey = 0;
  /** Whether the transaction of this range has changed keys. */
  #hasChanged = false;
  /** The action that reads the first page. */
  readonly action: Get;

  constructor(store: EtcdStore, request: RangeRequest) {
    this.#request = request;
    const { key, range_end, sort_order, sort_target, count_only, keys_only } = request;
    this.#isSorted = sort_target !== 0 && sort_target < TARGETS.length;
    this.#isWhole = isFiltered(request) || (this.#isSorted && sort_order !== SORT.none);
    this.#limit = count_only ? 0 : nearestWhole(request.limit);
    const requested = rangeOf(key, range_end);
    const revision = nearestWhole(request.revision);
    // etcd is empty at revision 1.
    const isFirst = revision === 1;
    const range = isReversed(requested) || isFirst ? { key, end: key } : requested;
    this.action = {
      do: 'get',
      range,
      // With a sort target but no sort order, etcd sorts only the first `limit + 1` keys.
      limit: this.#isWhole || this.#limit === 0 ? 0 : this.#limit + (this.#isSorted ? 1 : 0),
      revision: isFirst ? Math.min(1, store.machine.revision) : Math.max(0, revision - 1),
      reverse: !this.#isWhole && sort_order === SORT.descend,
      want: count_only ? 'count' : keys_only && TARGETS[sort_target] !== 'VALUE' ? 'keys' : 'values',
    };
  }

  /** A synchronous version of {@link finish} for a plain read of one key. Returns null for any other range. */
  finishSingle(store: EtcdStore, outcome: Outcome): RangeResponse | null {
    const { items, count, next } = outcome as Got;
    return next === null && isPlainGet(this.#request)
      ? { kvs: items.map(store.keyValue), more: false, count }
      : null;
  }

  /**
   * Builds the response from the first page, which was read at `revision`, and reads the remaining pages. If the
   * transaction that contains this range created that revision, `written` lists the key ranges that the transaction
   * changed before this action.
   */
  async finish(
    store: EtcdStore,
    call: CallContext,
    first: Outcome,
    revision: number,
    written: readonly KeyRange[] | null = null,
  ): Promise<RangeResponse> {
    const read = first as Got;
    this.#hasChanged = written !== null;
    const { items, count } =
      read.next === null
        ? read
        : await store.history.during(() => this.#complete(store, call, read, revision, written));
    if (this.#request.count_only) return { count };
    const all = this.#isWhole || this.#isSorted ? await this.#arrange(store, call, items) : items;
    const length = Math.min(all.length, this.#limit || Infinity);
    const kvs = keyValuesOf(store, all, length, this.#request.keys_only);
    return { kvs, more: (this.#isWhole ? all.length : count) > length, count };
  }

  /**
   * The error for a response that is too large. If the transaction's writes took effect, the error says so, so that the
   * client does not assume that they failed.
   */
  #refusal(why: string): GrpcError {
    const done = this.#hasChanged ? 'the transaction was carried out, but ' : '';
    return new GrpcError('resourceExhausted', `${done}${why}; set a limit`);
  }

  /**
   * Filters and sorts the keys. That takes an object for each key, so a long range waits until there is memory for
   * all its keys.
   */
  async #arrange(store: EtcdStore, call: CallContext, found: List<KeyItem>): Promise<readonly KeyItem[]> {
    const arrange = async (): Promise<readonly KeyItem[] | null> => {
      if (found.length > ASSURED_KEYS && store.service.memoryGuard.isExhausted) return null;
      const items: KeyItem[] = [];
      for (let from = 0; from < found.length; from += KEYS_PER_TICK) {
        if (from > 0) await pause(store, call);
        items.push(...filtered(found.slice(from, from + KEYS_PER_TICK), this.#request));
      }
      return await sorted(store, call, items, this.#request);
    };
    const isShort = found.length <= KEYS_PER_TICK;
    const items = await (isShort
      ? arrange()
      : store.service.memoryGuard.withReservation(found.length * ITEM_BYTES, arrange));
    if (items === null) throw this.#refusal(TOO_LITTLE_MEMORY);
    return items;
  }

  /**
   * Reads the remaining pages. A transaction changes each key at most once. At any point within the transaction, each
   * key therefore has either its state from before the transaction or its state from after it.
   */
  async #complete(
    store: EtcdStore,
    call: CallContext,
    page: Got,
    revision: number,
    written: readonly KeyRange[] | null,
  ): Promise<{ items: List<KeyItem>; count: number }> {
    const { revision: requested, want, limit, reverse } = this.action;
    const hasAllItems = want === 'count' || (limit > 0 && page.items.length >= limit);
    // The first page is a copy, which a slow reader would keep in memory. So its keys are read again as references
    // to the store's records.
    const first = hasAllItems ? page : unread(this.action);
    const segments = segmentsOf(
      restOf(this.action, first.next) as KeyRange,
      requested === 0 ? (written ?? []) : [],
    );
    const rest = new RecordList(want === 'values');
    let unselected = 0;
    for (const { range, isCovered } of reverse ? segments.reverse() : segments) {
      const at = requested || (written === null || isCovered ? revision : revision - 1);
      // The store is empty at revision 0.
      if (at === 0) continue;
      const scan = new RangeScan(store, call, { ...this.action, range, revision: at });
      if (!hasAllItems) await this.#select(store, scan, rest, limit || Infinity);
      unselected += await scan.count();
    }
    this.bytesPerKey = rest.bytes / Math.max(1, rest.length);
    const items = hasAllItems ? page.items : new LazyList(rest.length, (at) => rest.at(at));
    return { items, count: first.count + rest.length + unselected };
  }

  /** Adds keys to `list` until it has `most`, or the scan is done. */
  async #select(store: EtcdStore, scan: RangeScan, list: RecordList, most: number): Promise<void> {
    while (!scan.isDone && list.length < most) {
      await scan.select(list, most - list.length);
      if (list.bytes > MAX_ANSWER_BYTES)
        throw this.#refusal(`the answer has more than ${MAX_ANSWER_BYTES} bytes`);
      if (list.length > ASSURED_KEYS && store.service.memoryGuard.isExhausted)
        throw this.#refusal(TOO_LITTLE_MEMORY);
    }
  }
}

/** Converts the first `length` items to etcd's format. */
function keyValuesOf(
  store: EtcdStore,
  items: List<KeyItem>,
  length: number,
  isKeysOnly: boolean,
): List<KeyValue> {
  // A lazy list is read twice, and a lease may end between the two passes. Remember the lease's id, so that both passes
  // agree.
  const leaseIds = new Map<number, Int>();
  const kvs = new LazyList(length, (at): KeyValue => {
    const item = items.at(at) as KeyItem;
    const kv = store.keyValue(isKeysOnly ? { ...item, value: NOTHING } : item);
    if (item.lease === 0) return kv;
    if (!leaseIds.has(item.lease)) leaseIds.set(item.lease, kv.lease as Int);
    return { ...kv, lease: leaseIds.get(item.lease) };
  });
  return length > KEYS_PER_TICK || (length > 0 && items instanceof LazyList) ? kvs : kvs.slice();
}

/** Yields to the event loop, and gives up if the call has ended meanwhile. */
async function pause(store: EtcdStore, { isCancelled, onProgress }: CallContext): Promise<void> {
  onProgress?.();
  await store.pause();
  if (isCancelled?.() === true) throw deadlineExceeded();
}

export function isFiltered(request: RangeRequest): boolean {
  const { min_mod_revision, max_mod_revision, min_create_revision, max_create_revision } = request;
  return (
    min_mod_revision !== 0 || max_mod_revision !== 0 || min_create_revision !== 0 || max_create_revision !== 0
  );
}

/** Whether a request asks for the current value of one key. The sort order is irrelevant for such a request. */
export function isPlainGet(request: RangeRequest): boolean {
  const { range_end, revision, limit, keys_only, count_only } = request;
  const isCurrentKey = range_end.length === 0 && revision === 0;
  return isCurrentKey && (limit === 0 || limit === 1) && !keys_only && !count_only && !isFiltered(request);
}

function filtered(items: readonly KeyItem[], request: RangeRequest): readonly KeyItem[] {
  const isWithin = (revision: number, least: unknown, most: unknown): boolean =>
    (Number(least) === 0 || revision + 1 >= Number(least)) &&
    (Number(most) === 0 || revision + 1 <= Number(most));
  const { min_mod_revision, max_mod_revision, min_create_revision, max_create_revision } = request;
  return items.filter(
    ({ modRevision, createRevision }) =>
      isWithin(modRevision, min_mod_revision, max_mod_revision) &&
      isWithin(createRevision, min_create_revision, max_create_revision),
  );
}

/** Returns a negative number if `a` comes first. */
type Compare = (a: KeyItem, b: KeyItem) => number;

const ORDERS: Readonly<Record<(typeof TARGETS)[number], Compare>> = {
  KEY: (a, b) => Buffer.compare(a.key, b.key),
  VERSION: (a, b) => a.version - b.version,
  CREATE: (a, b) => a.createRevision - b.createRevision,
  MOD: (a, b) => a.modRevision - b.modRevision,
  VALUE: (a, b) => Buffer.compare(a.value, b.value),
};

async function sorted(
  store: EtcdStore,
  call: CallContext,
  items: readonly KeyItem[],
  { sort_target, sort_order }: RangeRequest,
): Promise<readonly KeyItem[]> {
  const compare = ORDERS[TARGETS[sort_target] ?? 'KEY'];
  const sign = sort_order === SORT.descend ? -1 : 1;
  if (items.length < KEYS_PER_TICK) return [...items].sort((a, b) => sign * compare(a, b));
  const at = (index: number): KeyItem => items[index] as KeyItem;
  const indexes = new Float64Array(items.length).map((_, index) => index);
  const work = sortInPieces(indexes, (a, b) => sign * compare(at(a), at(b)) || a - b);
  for (;;) {
    const step = work.next();
    if (step.done === true) return items.map((_, index) => at(step.value[index] as number));
    await pause(store, call);
  }
}
