import type { KeyRange, Transaction } from '@seaworthy/client/wire';

import type { KeyValueStore } from '../keys/key-value-store.ts';
import { MAX_KEYS } from './transactions.ts';

/** About how many keys the ranges of a transaction would go through now, at most. */
export function breadthOf(transaction: Transaction, store: KeyValueStore): number {
  let keys = 0;
  for (const { range } of transaction.if) keys += keysIn(range, store, MAX_KEYS);
  for (const action of [...transaction.then, ...transaction.else]) {
    if (action.do === 'choose') keys += breadthOf(action, store);
    else if (action.do === 'delete') keys += keysIn(action.range, store, MAX_KEYS);
    else if (action.do === 'get')
      keys += keysIn(action.range, store, Math.min(MAX_KEYS, action.limit || MAX_KEYS));
  }
  return Math.min(MAX_KEYS, keys);
}

function keysIn({ key, end }: KeyRange, { keys }: KeyValueStore, most: number): number {
  return end === null ? 0 : keys.order.count(key, end.length === 0 ? null : end, most);
}

export function isEmpty({ if: comparisons, then, else: otherwise }: Transaction): boolean {
  return comparisons.length + then.length + otherwise.length === 0;
}
