import type { Action, KeyItem, KeyRange, Outcome } from '@seaworthy/client/wire';

import { alwaysWritable } from '../../admission/when-writable.ts';
import { sortInPieces } from '../../machine/keys/sort-in-pieces.ts';
import type { CallContext } from '../grpc/method.ts';
import { deadlineExceeded, GrpcError } from '../grpc/status.ts';
import { only } from '../shared/store-calls.ts';
import { etcdError } from './errors.ts';
import { SORT, TARGETS, type KeyValue, type RangeRequest, type RangeResponse } from './messages.ts';
import { isReversed, rangeOf, type EtcdStore } from './store.ts';
import { nearestWhole } from './whole-number.ts';

type Get = Extract<Action, { do: 'get' }>;
type Got = Extract<Outcome, { did: 'get' }>;

/** The longest message that etcd sends and gRPC's clients read. */
export const MAX_ANSWER_BYTES: number = 2 ** 31;
/** Memory needed to encode a response: this multiple of its bytes, plus an overhead for each key. */
const ENCODING_FACTOR = 3;
const ENCODING_BYTES_EACH = 400;
/**
 * A multi-page response reserves this much before it starts. Up to this size it is not refused midway, so
 * that a node short of memory still serves reads.
 */
const BASE_RESERVATION_BYTES = 16 * 1_048_576;
const TOO_LITTLE_MEMORY = 'this server has too little memory for the answer (--memory-bytes)';
const KEYS_PER_TICK = 4_096;
const NOTHING = new Uint8Array(0);
const RESERVE_NOTHING = (): void => undefined;

export function checkRange({ key }: RangeRequest): void {
  if (key.length === 0) throw etcdError('invalidArgument', 'key is not provided');
}

/**
 * The query plan of an etcd range. What the store cannot do itself, such as sorting by value, is done in
 * memory over all keys of the range, as in etcd.
 */
export class RangePlan {
  readonly #request: RangeRequest;
  readonly #limit: number;
  readonly #isSorted: boolean;
  readonly #isWhole: boolean;
  /** Reserves memory for encoding the answer. */
  #reserve: (bytes: number) => void = RESERVE_NOTHING;
  /** Whether the transaction of this range has changed keys. */
  #hasChanged = false;
  /** The action that reads the first page. */
  readonly action: Get;

  /** `mayChange`: whether the transaction may write, so that keys beyond the limit may differ after it. */
  constructor(store: EtcdStore, request: RangeRequest, mayChange = false) {
    this.#request = request;
    const { key, range_end, sort_order, sort_target, count_only, keys_only } = request;
    this.#isSorted = sort_target !== 0 && sort_target < TARGETS.length;
    this.#isWhole = mayChange || isFiltered(request) || (this.#isSorted && sort_order !== SORT.none);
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

  /** {@link finish} without a promise for a plain read of one key; null for any other range. */
  finishSingle(store: EtcdStore, outcome: Outcome): RangeResponse | null {
    const { items, count, next } = outcome as Got;
    return next === null && isPlainGet(this.#request)
      ? { kvs: items.map(store.keyValue), more: false, count }
      : null;
  }

  /**
   * Builds the response from the first page, read at `revision`, and reads the remaining pages. If the
   * range's transaction created that revision, `written` has the ranges that it changed before this action.
   */
  async finish(
    store: EtcdStore,
    call: CallContext,
    first: Outcome,
    revision: number,
    written: readonly KeyRange[] | null = null,
  ): Promise<RangeResponse> {
    const read = first as Got;
    if (read.next === null) return await this.#answer(store, call, read);
    this.#hasChanged = written !== null;
    const readRest = async (reserve: (bytes: number) => void): Promise<RangeResponse> => {
      this.#reserve = reserve;
      return await this.#answer(store, call, await this.#complete(store, call, read, revision, written));
    };
    const { want, limit } = this.action;
    // The remaining keys are only counted, which takes no memory.
    const isCounting = written === null && (want === 'count' || (limit > 0 && read.items.length >= limit));
    if (isCounting) return await store.history.during(() => readRest(RESERVE_NOTHING));
    const answer = await store.history.during(() =>
      store.headroom.withReservation(BASE_RESERVATION_BYTES, readRest),
    );
    if (answer === null) throw this.#refusal(TOO_LITTLE_MEMORY);
    return answer;
  }

  /**
   * The error for a response that is too large. It says so if the transaction's writes took effect, so that
   * the client does not assume that they failed.
   */
  #refusal(why: string): GrpcError {
    const done = this.#hasChanged ? 'the transaction was carried out, but ' : '';
    return new GrpcError('resourceExhausted', `${done}${why}; set a limit`);
  }

  async #answer(
    store: EtcdStore,
    call: CallContext,
    { items: found, count }: Pick<Got, 'items' | 'count'>,
  ): Promise<RangeResponse> {
    const { keys_only, count_only } = this.#request;
    if (count_only) return { count };
    const all =
      this.#isWhole || this.#isSorted
        ? await sorted(store, call, filtered(found, this.#request), this.#request)
        : found;
    const items = this.#limit > 0 ? all.slice(0, this.#limit) : all;
    const kvs: KeyValue[] = [];
    for (const item of items)
      if (kvs.push(store.keyValue(keys_only ? { ...item, value: NOTHING } : item)) % KEYS_PER_TICK === 0)
        await pause(store, call);
    return {
      kvs,
      more: (this.#isWhole ? all.length : count) > items.length,
      count,
    };
  }

  /**
   * Reads the remaining pages. A transaction changes each key at most once, so midway through it every key
   * has either its state from before or from after the transaction.
   */
  async #complete(
    store: EtcdStore,
    call: CallContext,
    first: Got,
    revision: number,
    written: readonly KeyRange[] | null,
  ): Promise<Pick<Got, 'items' | 'count'>> {
    const { revision: requested, want } = this.action;
    if (requested !== 0 || written === null)
      return await this.#readRemaining(store, call, first, requested || revision, want);
    const restAt = async (at: number, isWritten: boolean): Promise<readonly KeyItem[]> => {
      const { items } = await this.#readRemaining(
        store,
        call,
        { ...first, items: [] },
        at,
        want === 'count' ? 'keys' : want,
      );
      const isInWritten = sweepOf(written);
      return items.filter(({ key }) => isInWritten(key) === isWritten);
    };
    const untouched = revision === 1 ? [] : await restAt(revision - 1, false);
    const changed = written.length === 0 ? [] : await restAt(revision, true);
    // The keys are sorted later.
    return {
      items: [...first.items, ...untouched, ...changed],
      count: first.count + untouched.length + changed.length,
    };
  }

  /** Reads the pages after `first`. Keys beyond the limit are only counted. */
  async #readRemaining(
    store: EtcdStore,
    call: CallContext,
    first: Got,
    revision: number,
    want: Get['want'],
  ): Promise<Pick<Got, 'items' | 'count'>> {
    const { key, end } = this.action.range;
    const { reverse, limit } = this.action;
    const items = [...first.items];
    let { count } = first;
    let next: Uint8Array | null = first.next;
    let [bytes, reserved] = [0, BASE_RESERVATION_BYTES];
    while (next !== null) {
      const range = reverse && end !== null ? { key, end: next } : { key: next, end };
      const left = limit - items.length;
      const isCounting = limit > 0 && left <= 0;
      const page = isCounting
        ? ({ ...this.action, range, limit: 0, revision, want: 'count' } as const)
        : { ...this.action, range, limit: limit === 0 ? 0 : left, revision, want };
      const got = await readPage(store, page, call).catch((error: unknown) => {
        // A bare "too many requests" would hide that a transaction has changed keys.
        const isBusy = error instanceof GrpcError && error.reason === 'busy';
        throw isBusy
          ? this.#refusal(
              store.headroom.isExhausted
                ? TOO_LITTLE_MEMORY
                : 'the server is too busy for the rest of the answer',
            )
          : error;
      });
      for (const item of got.items) {
        bytes += item.key.length + item.value.length;
        items.push(item);
      }
      if (bytes > MAX_ANSWER_BYTES) throw this.#refusal(`the answer has more than ${MAX_ANSWER_BYTES} bytes`);
      const needed = Math.max(
        BASE_RESERVATION_BYTES,
        bytes * ENCODING_FACTOR + items.length * ENCODING_BYTES_EACH,
      );
      this.#reserve(needed - reserved);
      reserved = needed;
      if (needed > BASE_RESERVATION_BYTES && store.headroom.isExhausted)
        throw this.#refusal(TOO_LITTLE_MEMORY);
      count += got.count;
      next = got.next;
      call.onProgress?.();
      await store.pause();
    }
    return { items, count };
  }
}

/** Yields to the event loop, and gives up if the call has ended meanwhile. */
async function pause(store: EtcdStore, { isCancelled }: CallContext): Promise<void> {
  await store.pause();
  if (isCancelled?.() === true) throw deadlineExceeded();
}

async function readPage(store: EtcdStore, page: Get, call: CallContext): Promise<Got> {
  try {
    // This node has applied that revision, and the first page has already waited for backpressure.
    const { outcomes } = await store.query(only(page), true, {
      ...call,
      needsLeader: false,
      whenWritable: alwaysWritable,
    });
    return outcomes[0] as Got;
  } catch (error) {
    const held = error instanceof GrpcError && error.reason === 'compacted' ? store.history.read(page) : null;
    if (held === null) throw error;
    return held as Got;
  }
}

/**
 * Returns a test of whether a key is in any of the ranges. Keys must be tested in ascending order: the ranges
 * are swept once.
 */
export function sweepOf(ranges: readonly KeyRange[]): (key: Uint8Array) => boolean {
  const sorted = ranges.toSorted((a, b) => Buffer.compare(a.key, b.key));
  let at = 0;
  return (key) => {
    while (at < sorted.length && endsBefore(sorted[at] as KeyRange, key)) at++;
    const range = sorted[at];
    return range !== undefined && Buffer.compare(range.key, key) <= 0;
  };
}

function endsBefore({ key: from, end }: KeyRange, key: Uint8Array): boolean {
  if (end === null) return Buffer.compare(from, key) < 0;
  return end.length > 0 && Buffer.compare(end, key) <= 0;
}

export function isFiltered(request: RangeRequest): boolean {
  const { min_mod_revision, max_mod_revision, min_create_revision, max_create_revision } = request;
  return (
    min_mod_revision !== 0 || max_mod_revision !== 0 || min_create_revision !== 0 || max_create_revision !== 0
  );
}

/** Whether a request asks for the current value of one key. An order makes no difference then. */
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

/** Below 0 if `a` comes first. */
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
