import type { ErrorReply, Transaction } from '@seaworthy/client/wire';

import type { KeyValueStore } from '../../machine/keys/key-value-store.ts';
import { MAX_REVISION_BYTES } from '../../machine/transactions/changes.ts';
import { locationsIn } from '../../machine/transactions/ranges.ts';
import { MAX_KEYS } from '../../machine/transactions/transactions.ts';
import { refusal } from '../refusals.ts';

/**
 * An upper estimate of the bytes that a deletion with its previous value takes in a watch, in addition to the key and
 * the value.
 */
const EVENT_OVERHEAD_BYTES = 80;

/**
 * Refuses a plain deletion of a range if it has more than `MAX_KEYS` keys, and is also too large for a watch with
 * previous values to receive as one revision. Clients then delete the range in parts. `scanCost` estimates the maximum
 * number of keys that the transaction goes through.
 */
export function whyUnwatchable(
  transaction: Transaction,
  scanCost: number,
  store: KeyValueStore,
): ErrorReply | null {
  if (scanCost <= MAX_KEYS || transaction.if.length > 0 || transaction.then.length !== 1) return null;
  const [action] = transaction.then;
  if (action?.do !== 'delete' || action.previous) return null;
  let [keys, bytes] = [0, 0];
  for (const location of locationsIn(store, action.range)) {
    const { key, value } = store.itemAt(location);
    bytes += 2 * key.length + value.length + EVENT_OVERHEAD_BYTES;
    if (++keys > MAX_KEYS && bytes > MAX_REVISION_BYTES) {
      const what = `more than ${MAX_KEYS} keys and ${MAX_REVISION_BYTES} bytes`;
      return refusal('transaction_too_large', `the deletion has ${what}, which is too much for a watch`);
    }
    if (keys > scanCost) break;
  }
  return null;
}
