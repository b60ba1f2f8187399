import type { KeyRange, Transaction } from '@seaworthy/client/wire';

import type { Settings } from '../entries/settings.ts';
import type { KeyValueStore } from '../keys/key-value-store.ts';
import type { Leases } from '../leases/leases.ts';
import { MAX_KEYS } from './transactions.ts';

interface State {
  readonly store: KeyValueStore;
  readonly leasedKeys: Leases;
  readonly settings: Settings;
}

/** Estimates the maximum number of keys and leases that a transaction would go through if it ran now. */
export function scanCostOf(transaction: Transaction, state: State): number {
  const { store, leasedKeys: leases } = state;
  const most = state.settings.maxTransactionKeys ?? MAX_KEYS;
  let keys = 0;
  for (const { range } of transaction.if) keys += keysIn(range, store, most);
  for (const action of [...transaction.then, ...transaction.else]) {
    if (action.do === 'choose') keys += scanCostOf(action, state);
    else if (action.do === 'leases') keys += leases.size;
    else if (action.do === 'revoke' || (action.do === 'lease' && action.keys))
      keys += leases.get(action.lease)?.keys.size ?? 0;
    else if (action.do === 'delete') keys += keysIn(action.range, store, most);
    else if (action.do === 'get')
      keys += keysIn(action.range, store, Math.min(MAX_KEYS, action.limit || MAX_KEYS));
  }
  return Math.min(most, keys);
}

/** The number of keys in a range, up to `most`. Returns 0 for a range that names a single key. */
export function keysIn({ key, end }: KeyRange, { keys }: KeyValueStore, most: number): number {
  return end === null ? 0 : keys.order.count(key, end.length === 0 ? null : end, most);
}

export function isEmpty({ if: comparisons, then, else: otherwise }: Transaction): boolean {
  return comparisons.length + then.length + otherwise.length === 0;
}
