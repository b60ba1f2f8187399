import type { Action, KeyItem, KeyRange, Outcome } from '@seaworthy/client/wire';

import { LazyList, type List } from '../grpc/lazy-list.ts';
import type { CallContext } from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import type { CallLists } from './call-lists.ts';
import { etcdError } from './errors.ts';
import { segmentsOf } from './key-ranges.ts';
import { mayBeLong } from './lease-ids.ts';
import { SORT, TARGETS, type KeyValue, type RangeRequest, type RangeResponse } from './messages.ts';
import { filterOf, isFiltered, orderOf } from './range-order.ts';
import { RangeScan, restOf } from './range-scan.ts';
import { select } from './range-selection.ts';
import { isReversed, rangeOf, type EtcdStore } from './store.ts';
import { nearestWhole } from './whole-number.ts';

type Get = Extract<Action, { do: 'get' }>;
type Got = Extract<Outcome, { did: 'get' }>;

/** The longest message that etcd sends and that gRPC clients accept. */
export const MAX_ANSWER_BYTES: number = 2 ** 31;
/** The memory of a remembered lease id. */
const LEASE_ID_BYTES = 80;
const NOTHING = new Uint8Array(0);

export function checkRange({ key }: RangeRequest): void {
  if (key.length === 0) throw etcdError('invalidArgument', 'key is not provided');
}

/** Where a range stands within its call. */
export interface RangeContext {
  readonly store: EtcdStore;
  readonly call: CallContext;
  readonly lists: CallLists;
  /** The revision at which the first page was read. */
  readonly revision: number;
  /**
   * If the range's transaction created `revision`, these are the key ranges that the transaction changed before this
   * action. Otherwise null.
   */
  readonly written: readonly KeyRange[] | null;
}

/**
 * The query plan of an etcd range. Filtering, and sorting by anything but the key, are beyond the store itself. They
 * are done on the node that answers, so they never change what a replica applies.
 */
export class RangePlan {
  readonly #request: RangeRequest;
  readonly #limit: number;
  readonly #isSorted: boolean;
  /** Whether the limit applies only after all keys of the range have been filtered and sorted. */
  readonly #isWhole: boolean;
  /** The average size in bytes of a key with its value, in a list that refers to the store's records. */
  bytesPerKey = 0;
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

  /** Builds the response from the first page, and reads the range again in steps if that page is not enough. */
  async finish(context: RangeContext, first: Outcome): Promise<RangeResponse> {
    const { store } = context;
    const page = first as Got;
    const { items, count } =
      page.next === null
        ? { items: this.arranged(page.items), count: page.count }
        : await store.history.during(() => this.#complete(context, page));
    if (this.#request.count_only) return { count };
    const length = Math.min(items.length, this.#limit || Infinity);
    const kvs = await keyValuesOf(context, items, length, this.#request.keys_only);
    return { kvs, more: (this.#isWhole ? items.length : count) > length, count };
  }

  /** Lists the keys of the range that none of `skipped` covers. The caller pins the history. */
  async listExcept(context: RangeContext, skipped: readonly KeyRange[]): Promise<List<KeyValue>> {
    const segments = segmentsOf(this.action.range, skipped).filter(({ isCovered }) => !isCovered);
    const parts = segments.map(({ range }) => ({ ...this.action, range }));
    const { items } = await this.#list(context, parts);
    return await keyValuesOf(context, items, items.length, false);
  }

  /** Filters and sorts the keys of one page. */
  arranged(items: readonly KeyItem[]): readonly KeyItem[] {
    if (!this.#isWhole && !this.#isSorted) return items;
    return items.filter(filterOf(this.#request) ?? (() => true)).sort(orderOf(this.#request).ofItems);
  }

  async #complete(context: RangeContext, page: Got): Promise<Found> {
    const { want, limit, range } = this.action;
    // The first page is a copy, which a slow reader would keep in memory. So its keys are read again as references
    // to the store's records.
    if (want !== 'count' && (limit === 0 || page.items.length < limit))
      return await this.#list(context, this.#partsOf(context, range));
    const rest = this.#partsOf(context, restOf(this.action, page.next) as KeyRange);
    return { items: this.arranged(page.items), count: page.count + (await countOf(context, rest)) };
  }

  /**
   * Splits a range by the revision at which each part must be read. A transaction changes each key at most once. At any
   * point within the transaction, each key therefore has either its state from before the transaction or its state from
   * after it.
   */
  #partsOf({ revision, written }: RangeContext, whole: KeyRange): Get[] {
    const { revision: requested } = this.action;
    const reverse = !this.#isSorted && this.#request.sort_order === SORT.descend;
    const parts = segmentsOf(whole, requested === 0 ? (written ?? []) : [])
      .map(({ range, isCovered }) => {
        const at = requested || (written === null || isCovered ? revision : revision - 1);
        return { ...this.action, range, revision: at, reverse };
      })
      // The store is empty at revision 0.
      .filter((part) => part.revision > 0);
    return reverse ? parts.reverse() : parts;
  }

  async #list(context: RangeContext, parts: readonly Get[]): Promise<Found> {
    const { store, call, lists } = context;
    const request = this.#request;
    const state = store.machine.store;
    const count = await countOf(context, parts);
    // One key beyond the limit tells whether more keys pass the filter.
    const kept = this.#limit === 0 ? Infinity : this.#limit + (this.#isWhole || this.#isSorted ? 1 : 0);
    const selection = {
      state,
      parts,
      filter: filterOf(request),
      scanned: this.#isWhole && this.#isSorted ? Infinity : kept,
      order: this.#isSorted ? orderOf(request).ofRecords : null,
      kept,
      withValues: !request.keys_only,
    };
    const list = await select(store, call, lists, selection, count);
    if (list.bytes > MAX_ANSWER_BYTES)
      throw lists.refusal(`the answer has more than ${MAX_ANSWER_BYTES} bytes`);
    this.bytesPerKey = list.bytes / Math.max(1, list.length);
    return { items: new LazyList(list.length, (at) => list.at(at)), count };
  }
}

/** The selected keys of a range, and the number of all its keys. */
interface Found {
  readonly items: List<KeyItem>;
  readonly count: number;
}

async function countOf({ store, call }: RangeContext, parts: readonly Get[]): Promise<number> {
  const state = store.machine.store;
  let count = 0;
  for (const part of parts) count += await new RangeScan(store, call, part, state).count();
  return count;
}

/** Converts the first `length` items to etcd's format. */
async function keyValuesOf(
  { store, lists }: RangeContext,
  items: List<KeyItem>,
  length: number,
  isKeysOnly: boolean,
): Promise<List<KeyValue>> {
  const convert = (item: KeyItem): KeyValue =>
    store.keyValue(isKeysOnly ? { ...item, value: NOTHING } : item);
  if (length <= 1 || !(items instanceof LazyList)) return items.slice(0, length).map(convert);
  // A lazy list is read twice, and a lease may end between the two passes. Remember the lease's id, so that both passes
  // agree.
  await lists.take(Math.min(length, store.machine.leases) * LEASE_ID_BYTES);
  const leaseIds = new Map<number, Int>();
  return new LazyList(length, (at): KeyValue => {
    const item = items.at(at);
    const kv = convert(item);
    if (!mayBeLong(item.lease)) return kv;
    if (!leaseIds.has(item.lease)) leaseIds.set(item.lease, kv.lease as Int);
    return { ...kv, lease: leaseIds.get(item.lease) };
  });
}

/** Whether a request asks for the current value of one key. The sort order is irrelevant for such a request. */
export function isPlainGet(request: RangeRequest): boolean {
  const { range_end, revision, limit, keys_only, count_only } = request;
  const isCurrentKey = range_end.length === 0 && revision === 0;
  return isCurrentKey && (limit === 0 || limit === 1) && !keys_only && !count_only && !isFiltered(request);
}
