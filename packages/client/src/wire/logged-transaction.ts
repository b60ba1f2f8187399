import { ByteReader } from './byte-reader.ts';
import { WireError } from './errors.ts';
import {
  decodeTransaction,
  readTransaction,
  WIDE_SHAPE,
  type Action,
  type Transaction,
} from './transaction.ts';

/*
 * Servers of release 0.1.0 accept overlong numbers and read them as NaN, so logs and snapshots may contain such
 * numbers. Those servers apply and acknowledge the other parts of such a transaction. Every replica must do the same,
 * or its revisions would differ from the revisions on those servers.
 */

/** @internal Returns `id`, or a fixed substitute if the lease was granted with NaN as its id. */
export function loggedLeaseId(id: number): number {
  return Number.isNaN(id) ? Number.MAX_SAFE_INTEGER : id;
}

/** @internal A lease that was granted with NaN as its TTL lasts until it is revoked. */
export function loggedLeaseTime(ms: number): number {
  return Number.isNaN(ms) ? Infinity : ms;
}

/**
 * Reads a transaction that is already in the log. Throws {@link WireError} if no release can read it.
 *
 * @internal
 */
export function decodeLoggedTransaction(bytes: Uint8Array): Transaction {
  try {
    return decodeTransaction(bytes, undefined, WIDE_SHAPE);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return repaired(readTransaction(new ByteReader(bytes, true)));
  }
}

/**
 * Replaces the NaNs in a transaction's actions. The operand of a comparison can stay NaN, because it is unequal to
 * every number and is never stored.
 */
function repaired<Part extends Transaction>(part: Part): Part {
  return { ...part, then: part.then.map(repairedAction), else: part.else.map(repairedAction) };
}

const NO_KEYS = { key: Uint8Array.of(0), end: Uint8Array.of(0) };

function repairedAction(action: Action): Action {
  if (action.do === 'choose') return repaired(action);
  if (action.do === 'grant')
    return { ...action, lease: loggedLeaseId(action.lease), ttlMs: loggedLeaseTime(action.ttlMs) };
  if ('lease' in action) return { ...action, lease: loggedLeaseId(action.lease) };
  if ('revision' in action && Number.isNaN(action.revision))
    // A read at revision NaN finds nothing, and a compaction at revision NaN changes nothing.
    return { do: 'get', range: NO_KEYS, limit: 0, revision: 0, reverse: false, want: 'values' };
  return action.do === 'get' && Number.isNaN(action.limit) ? { ...action, limit: 0 } : action;
}
