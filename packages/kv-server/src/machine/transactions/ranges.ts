import {
  ItemList,
  type Action,
  type KeyItem,
  type KeyRange,
  type WrittenOutcome,
} from '@seaworthy/client/wire';

import type { KeyNumber } from '../keys/key-index.ts';
import type { KeyValueStore } from '../keys/key-value-store.ts';
import type { RecordLocation } from '../keys/record-pages.ts';

/** The keys that a request may still scan, and the bytes that it may still return. */
export interface Budget {
  keys: number;
  bytes: number;
  /** The number of later versions of keys that reads at past revisions may still skip. */
  versions: number;
  /**
   * Whether every replica, and every replay of the log, must give the same answer. If so, only keys that exist count
   * against the budget.
   */
  readonly isReplicated?: boolean;
}

/** Later than every revision. */
const NOW = Number.MAX_VALUE;

/** An item's size in an answer besides its key and value. */
const ITEM_BYTES = 32;

export function itemBytes({ key, value }: KeyItem): number {
  return ITEM_BYTES + key.length + value.length;
}

/**
 * The numbers of the keys in a range that exist at `revision` or at any later time, in order. All replicas know these
 * keys. Keys that were deleted earlier are left out, because replicas forget them at different times. However, if the
 * range is a single key, that key is returned even if it was deleted earlier.
 */
function numbersIn(
  { keys }: KeyValueStore,
  { key, end }: KeyRange,
  revision: number,
  reverse = false,
): Iterable<KeyNumber> {
  if (end === null) {
    const number = keys.find(keys.hashOf(key), key);
    return number === undefined ? [] : [number];
  }
  const to = end.length === 0 ? null : end;
  return reverse ? keys.order.descending(key, to, revision) : keys.order.ascending(key, to, revision);
}

/** The locations of the records of all keys in a range that exist now. */
export function locationsIn(store: KeyValueStore, range: KeyRange): Iterable<RecordLocation> {
  if (range.end !== null) return walk(store, range);
  // Avoid a generator for a single key, because it would cost more than the lookup itself.
  const number = store.keys.find(store.keys.hashOf(range.key), range.key);
  const location = number === undefined ? null : store.locationAt(number, Infinity);
  return location === null ? [] : [location];
}

/** The numbers of all keys in a range that exist now. */
export function existingIn(store: KeyValueStore, range: KeyRange): Iterable<KeyNumber> {
  const numbers = numbersIn(store, range, NOW);
  return range.end === null
    ? [...numbers].filter((number) => store.locationAt(number, NOW) !== null)
    : numbers;
}

function* walk(store: KeyValueStore, range: KeyRange): Generator<RecordLocation, void, undefined> {
  for (const number of numbersIn(store, range, NOW)) yield store.keys.locationOf(number);
}

/** The initial size of the buffer for a page. */
const PAGE_BYTES = 16_384;

type Get = Extract<Action, { do: 'get' }>;

/**
 * The number of keys that a scan has found, and the key at which it would continue. That key is null if the scan
 * reached the end of the range.
 */
export interface Scanned {
  readonly count: number;
  readonly next: Uint8Array | null;
}

/** Reads a range as far as the budget allows. If there are more keys, the outcome says where to continue. */
export function readRange(
  store: KeyValueStore,
  action: Get,
  budget: Budget,
): Extract<WrittenOutcome, { did: 'get' }> {
  const { range, want, limit, reverse } = action;
  const items = new ItemList(range.end === null || want === 'count' ? undefined : PAGE_BYTES);
  // The fast count is not used for replicated answers, because the point at which it stops depends on what this replica
  // has counted before.
  const { count, next } =
    want === 'count' && limit === 0 && !reverse && budget.isReplicated !== true
      ? countRange(store, action, budget)
      : scanRange(store, action, budget, (location) => {
          if (want !== 'count') store.addTo(items, location, want === 'values');
          return items.bytes;
        });
  budget.bytes -= items.bytes;
  return { did: 'get', items, count, next };
}

/** Counts the keys of a range in ascending order, mostly without looking at them. */
export function countRange(store: KeyValueStore, action: Get, budget: Budget): Scanned {
  const { key, end } = action.range;
  if (end === null) return scanRange(store, action, budget, () => 0);
  const revision = action.revision || NOW;
  const { count, next } = store.keys.order.countAt(key, end.length === 0 ? null : end, revision, {
    existed: (number) => store.locationAt(number, revision, budget) !== null,
    mustStop: () => --budget.keys <= 0 || budget.versions <= 0,
  });
  return { count, next: next === null ? null : store.keyAt(store.keys.locationOf(next)) };
}

/** Goes through a range as far as the budget allows. `take` gets each record, and returns the bytes of the answer so far. */
export function scanRange(
  store: KeyValueStore,
  { range, limit, revision, reverse }: Get,
  budget: Budget,
  take: (location: RecordLocation) => number,
): Scanned {
  const at = revision === 0 ? NOW : revision;
  const most = limit === 0 ? Infinity : limit;
  let count = 0;
  let bytes = 0;
  // The last key that was examined. In a reverse scan, the next page ends before this key.
  let last: RecordLocation | null = null;
  /** Like `last`, but also set for the keys that do not count against `budget.keys`. */
  let seen: RecordLocation | null = null;
  for (const number of numbersIn(store, range, at, reverse)) {
    const newest = store.keys.locationOf(number);
    if (at !== NOW && budget.versions <= 0 && seen !== null)
      return { count, next: store.keyAt(reverse ? seen : newest) };
    seen = newest;
    const location = store.locationAt(number, at, budget);
    if (location === null && budget.isReplicated === true) continue;
    const hasEnough = count >= most || budget.bytes <= bytes;
    const isFull = budget.keys <= 0 || (location !== null && hasEnough);
    if (isFull && last !== null) return { count, next: store.keyAt(reverse ? last : newest) };
    budget.keys--;
    last = newest;
    if (location === null) continue;
    count++;
    bytes = take(location);
  }
  return { count, next: null };
}
