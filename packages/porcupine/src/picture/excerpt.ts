import type { TransactionTable } from '../isolation/transaction-table.ts';
import { lowerBound } from '../page/search.ts';

/** The maximum number of transactions that are shown. A history up to this size is shown in full. */
const MOST_TRANSACTIONS = 20_000;

/** A run of omitted transactions: the id of the last transaction before the gap, and the number omitted. */
interface Gap {
  readonly after: number;
  readonly count: number;
}

/**
 * Selects the rows that fit into a picture, in the order of their ids. It keeps the beginning and the end of the
 * history, and the `named` transactions with their surroundings.
 */
export function excerptOf(
  table: TransactionTable,
  named: readonly number[],
): { rows: number[]; gaps: Gap[] } {
  const { length } = table;
  const ids = new Float64Array(length).map((_, row) => table.idOf(row)).sort();
  const centres = new Set([0, length - 1, ...named.map((id) => lowerBound(length, id, (at) => ids[at]!))]);
  const share = Math.max(0, Math.floor((MOST_TRANSACTIONS / centres.size - 1) / 2));
  const reach = length <= MOST_TRANSACTIONS ? length : share;
  const kept = new Set<number>();
  const gaps: Gap[] = [];
  let next = 0;
  for (const centre of [...centres].sort((a, b) => a - b)) {
    const first = Math.max(next, centre - reach);
    if (first > next) gaps.push({ after: ids[next - 1]!, count: first - next });
    for (next = first; next < length && next <= centre + reach; next++) kept.add(ids[next]!);
  }
  const rows: number[] = [];
  for (let row = 0; row < length; row++) if (kept.has(table.idOf(row))) rows.push(row);
  return { rows: rows.sort((a, b) => table.idOf(a) - table.idOf(b)), gaps };
}
