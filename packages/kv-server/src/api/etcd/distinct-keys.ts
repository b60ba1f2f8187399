import { etcdError } from './errors.ts';
import type { RequestOp, TxnRequest } from './messages.ts';

/**
 * The keys that operations may change in any branch, as bit sets. The position of a key's bit is the rank of that key
 * among the transaction's keys.
 */
interface Touched {
  readonly puts: bigint;
  readonly deletes: bigint;
}

type Ranks = ReadonlyMap<Uint8Array, number>;

/**
 * Throws if a transaction may put a key twice, or put a key that it also deletes. The caller has limited the number
 * of operations. The keys are sorted once and then compared by rank, so that long keys do not make every comparison
 * of a put with a deletion slow.
 */
export function checkKeysDiffer({ success, failure }: TxnRequest): void {
  const ranks = ranksOf(keysIn([...success, ...failure], []));
  touchedBy(success, ranks);
  touchedBy(failure, ranks);
}

/**
 * Collects the keys of all puts, and the keys and range ends of all deletions. Appends them to `keys`, and returns that
 * array.
 */
function keysIn(operations: readonly RequestOp[], keys: Uint8Array[]): Uint8Array[] {
  for (const { request_put, request_delete_range, request_txn } of operations) {
    if (request_put !== undefined) keys.push(request_put.key);
    if (request_delete_range !== undefined)
      keys.push(request_delete_range.key, request_delete_range.range_end);
    if (request_txn !== undefined) keysIn([...request_txn.success, ...request_txn.failure], keys);
  }
  return keys;
}

/** Equal keys have the same rank. */
function ranksOf(keys: Uint8Array[]): Ranks {
  const ranks = new Map<Uint8Array, number>();
  let rank = 0;
  for (const [at, key] of keys.sort((a, b) => Buffer.compare(a, b)).entries()) {
    if (at > 0 && Buffer.compare(keys[at - 1] as Uint8Array, key) !== 0) rank++;
    ranks.set(key, rank);
  }
  return ranks;
}

function touchedBy(operations: readonly RequestOp[], ranks: Ranks): Touched {
  const bitOf = (key: Uint8Array): bigint => 1n << BigInt(ranks.get(key) as number);
  let [puts, deletes] = [0n, 0n];
  for (const { request_delete_range: request } of operations) {
    if (request === undefined) continue;
    const from = bitOf(request.key);
    // As in etcd, this check does not treat a `range_end` of one zero byte as unbounded.
    const range = request.range_end.length === 0 ? from : bitOf(request.range_end) - from;
    if (range > 0n) deletes |= range;
  }
  const put = (keys: bigint): void => {
    if ((keys & puts) !== 0n || (keys & deletes) !== 0n)
      throw etcdError('invalidArgument', 'duplicate key given in txn request');
    puts |= keys;
  };
  for (const { request_txn: inner } of operations) {
    if (inner === undefined) continue;
    const [then, otherwise] = [touchedBy(inner.success, ranks), touchedBy(inner.failure, ranks)];
    // Only one branch runs, so both may put the same key.
    put(then.puts | otherwise.puts);
    deletes |= then.deletes | otherwise.deletes;
  }
  for (const { request_put: request } of operations) if (request !== undefined) put(bitOf(request.key));
  return { puts, deletes };
}
