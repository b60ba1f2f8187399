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

/** What may still be looked at, and told, before others have their turn. */
export interface Budget {
  keys: number;
  bytes: number;
  /** Whether all replicas must answer alike. They forget deleted keys at different times. */
  readonly isReplicated?: boolean;
}

/** What a key takes in an answer besides key and value. */
const ITEM_BYTES = 32;

export function itemBytes({ key, value }: KeyItem): number {
  return ITEM_BYTES + key.length + value.length;
}

/** The numbers of the keys in a range, in order, deleted ones that are remembered among them. */
export function numbersIn(
  { keys }: KeyValueStore,
  { key, end }: KeyRange,
  reverse = false,
): Iterable<KeyNumber> {
  if (end === null) {
    const number = keys.find(keys.hashOf(key), key);
    return number === undefined ? [] : [number];
  }
  const to = end.length === 0 ? null : end;
  return reverse ? keys.order.descending(key, to) : keys.order.ascending(key, to);
}

/** The keys of a range that exist now, with their records. */
export function locationsIn(store: KeyValueStore, range: KeyRange): Iterable<RecordLocation> {
  if (range.end !== null) return walk(store, range);
  // A generator would cost a single key more than finding it.
  const number = store.keys.find(store.keys.hashOf(range.key), range.key);
  const location = number === undefined ? null : store.locationAt(number, Infinity);
  return location === null ? [] : [location];
}

function* walk(store: KeyValueStore, range: KeyRange): Generator<RecordLocation, void, undefined> {
  for (const number of numbersIn(store, range)) {
    const location = store.locationAt(number, Infinity);
    if (location !== null) yield location;
  }
}

/** Memory that is taken for a page at first. */
const PAGE_BYTES = 16_384;

/** Reads a range as far as the budget allows; where there is more, the outcome says where to go on. */
export function readRange(
  store: KeyValueStore,
  { range, limit, revision, reverse, want }: Extract<Action, { do: 'get' }>,
  budget: Budget,
): Extract<WrittenOutcome, { did: 'get' }> {
  const at = revision === 0 ? Infinity : revision;
  const most = limit === 0 ? Infinity : limit;
  const items = new ItemList(range.end === null ? undefined : PAGE_BYTES);
  let count = 0;
  // Where it is read in reverse, the next page ends before the last key that was looked at.
  let last: RecordLocation | null = null;
  for (const number of numbersIn(store, range, reverse)) {
    const newest = store.keys.locationOf(number);
    const location = store.locationAt(number, at);
    if (location === null && budget.isReplicated === true) continue;
    const hasEnough = count >= most || budget.bytes <= items.bytes;
    const isFull = budget.keys <= 0 || (location !== null && hasEnough);
    if (isFull && last !== null) {
      budget.bytes -= items.bytes;
      return { did: 'get', items, count, next: store.keyAt(reverse ? last : newest) };
    }
    budget.keys--;
    last = newest;
    if (location === null) continue;
    count++;
    if (want !== 'count') store.addTo(items, location, want === 'values');
  }
  budget.bytes -= items.bytes;
  return { did: 'get', items, count, next: null };
}
