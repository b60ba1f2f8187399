import { etcdError } from './errors.ts';
import type { RequestOp, TxnRequest } from './messages.ts';

/**
 * The keys that operations may change, in any branch. A key is represented by its rank among the
 * transaction's keys.
 */
interface Touched {
  readonly puts: ReadonlySet<number>;
  readonly deletes: readonly { readonly from: number; readonly to: number }[];
}

type Ranks = ReadonlyMap<Uint8Array, number>;

/**
 * Throws if a transaction may put a key twice, or put one that it deletes. The caller has limited the number
 * of operations. Keys are sorted once, so that their length does not multiply the comparisons of puts with
 * deletions.
 */
export function checkKeysDiffer({ success, failure }: TxnRequest): void {
  const ranks = ranksOf([...keysIn(success), ...keysIn(failure)]);
  touchedBy(success, ranks);
  touchedBy(failure, ranks);
}

function* keysIn(operations: readonly RequestOp[]): Generator<Uint8Array, void, undefined> {
  for (const { request_put, request_delete_range, request_txn } of operations) {
    if (request_put !== undefined) yield request_put.key;
    if (request_delete_range !== undefined) yield* [request_delete_range.key, request_delete_range.range_end];
    if (request_txn !== undefined) yield* keysIn([...request_txn.success, ...request_txn.failure]);
  }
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
  const rankOf = (key: Uint8Array): number => ranks.get(key) as number;
  const puts = new Set<number>();
  const deletes = operations.flatMap(({ request_delete_range: request }) => {
    if (request === undefined) return [];
    const from = rankOf(request.key);
    // As in etcd, this check does not treat a `range_end` of one zero byte as unbounded.
    return [{ from, to: request.range_end.length === 0 ? from + 1 : rankOf(request.range_end) }];
  });
  const put = (key: number): void => {
    if (puts.has(key) || deletes.some(({ from, to }) => key >= from && key < to))
      throw etcdError('invalidArgument', 'duplicate key given in txn request');
    puts.add(key);
  };
  for (const { request_txn: inner } of operations) {
    if (inner === undefined) continue;
    const [then, otherwise] = [touchedBy(inner.success, ranks), touchedBy(inner.failure, ranks)];
    // Only one branch runs, so both may put the same key.
    for (const key of new Set([...then.puts, ...otherwise.puts])) put(key);
    deletes.push(...then.deletes, ...otherwise.deletes);
  }
  for (const { request_put: request } of operations) if (request !== undefined) put(rankOf(request.key));
  return { puts, deletes };
}
