import type { Action, KeyRange, Transaction } from '@seaworthy/client/wire';

import type { KeyValueStore } from '../keys/key-value-store.ts';
import { copiedBy } from './limits.ts';
import { locationsIn } from './ranges.ts';
import { keysIn } from './scan-cost.ts';
import { ANSWER_BYTES, MAX_EXCESS_BYTES, MAX_KEYS } from './transactions.ts';

/** The cost of a range is estimated from this many of its first keys. */
const SAMPLE_KEYS = 16;

/**
 * Estimates how many stored bytes a transaction would return or rewrite if it ran now, for the branch that copies more.
 * Every replica has to make these copies, however short the request is.
 */
export function copyCostOf({ then, else: otherwise }: Transaction, store: KeyValueStore): number {
  return Math.max(costOfAll(then, store), costOfAll(otherwise, store));
}

function costOfAll(actions: readonly Action[], store: KeyValueStore): number {
  let bytes = 0;
  for (const action of actions) bytes += copiedBy(action, store) + returnedBy(action, store);
  return bytes;
}

function returnedBy(action: Action, store: KeyValueStore): number {
  if (action.do === 'choose') return copyCostOf(action, store);
  if (action.do === 'get')
    return action.want === 'values'
      ? bytesIn(action.range, store, action.limit || MAX_KEYS, ANSWER_BYTES)
      : 0;
  if (!('previous' in action && action.previous)) return 0;
  const range = action.do === 'delete' ? action.range : { key: action.key, end: null };
  return bytesIn(range, store, MAX_KEYS, ANSWER_BYTES + MAX_EXCESS_BYTES);
}

function bytesIn(range: KeyRange, store: KeyValueStore, maxKeys: number, maxBytes: number): number {
  if (range.end === null) {
    const location = store.currentLocationOf(range.key);
    return location === null ? 0 : store.contentBytesAt(location);
  }
  // Assume the worst case if there is no sorted index yet, because walking a range would sort all keys in one step.
  if (!store.keys.isInOrder) return maxBytes;
  let [keys, bytes] = [0, 0];
  for (const location of locationsIn(store, range)) {
    bytes += store.contentBytesAt(location);
    if (++keys === maxKeys || bytes >= maxBytes) break;
    if (keys === SAMPLE_KEYS)
      return Math.min(maxBytes, Math.ceil((bytes / keys) * keysIn(range, store, maxKeys)));
  }
  return bytes;
}
