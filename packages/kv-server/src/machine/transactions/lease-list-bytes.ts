import type { Transaction } from '@seaworthy/client/wire';

import type { Leases } from '../leases/leases.ts';

/** The memory of the objects that an answer needs for each lease or key, before and after it is encoded. */
const LEASE_BYTES = 64;
const KEY_BYTES = 128;

/**
 * The size of the largest list of leases, or of a lease's keys, that a query may return. These lists are not paginated,
 * and only one list of a query may be long.
 */
export function leaseListBytes({ then, else: otherwise }: Transaction, leases: Leases): number {
  let most = 0;
  for (const action of [...then, ...otherwise]) {
    let bytes = 0;
    if (action.do === 'choose') bytes = leaseListBytes(action, leases);
    else if (action.do === 'leases') bytes = leases.size * LEASE_BYTES;
    else if (action.do === 'lease' && action.keys) {
      const keys = leases.get(action.lease)?.keys;
      if (keys !== undefined) bytes = keys.bytes + keys.size * KEY_BYTES;
    }
    most = Math.max(most, bytes);
  }
  return most;
}
