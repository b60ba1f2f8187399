import { NONE, Outcome } from '../transaction-table.ts';
import type { TransactionTable } from '../transaction-table.ts';

/** What precedes each transaction in its session and in real time. Only an `ok` transaction precedes any other. */
export class Precedence {
  /** For each row, the previous `ok` transaction in the same session. */
  readonly inSession: Int32Array;
  /**
   * For each row, the last `ok` transaction that completed before the row's transaction began. All earlier `ok` rows
   * also completed before it began.
   */
  readonly inTime: Int32Array;

  constructor(table: TransactionTable) {
    this.inSession = new Int32Array(table.length).fill(NONE);
    this.inTime = new Int32Array(table.length).fill(NONE);
    const latest = new Int32Array(table.processes.length).fill(NONE);
    const okRows = new Int32Array(table.length);
    const returns = new Float64Array(table.length);
    let count = 0;
    for (let row = 0; row < table.length; row++) {
      const session = table.session.data[row]!;
      if (session !== NONE) this.inSession[row] = latest[session]!;
      const before = countBelow(returns, count, table.call.data[row]!);
      if (before > 0) this.inTime[row] = okRows[before - 1]!;
      if (table.outcome.data[row] !== Outcome.ok) continue;
      if (session !== NONE) latest[session] = row;
      okRows[count] = row;
      returns[count++] = table.return.data[row]!;
    }
  }
}

/**
 * Counts the values below `limit`. The search starts at the end of the array, because the answer is usually near the
 * end.
 */
function countBelow(ascending: Float64Array, length: number, limit: number): number {
  let distance = 1;
  while (distance < length && ascending[length - distance]! >= limit) distance *= 2;
  let low = Math.max(0, length - distance);
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (ascending[middle]! < limit) low = middle + 1;
    else high = middle;
  }
  return low;
}
