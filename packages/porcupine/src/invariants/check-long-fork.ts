import { ArgumentError, HistoryError } from '../errors.ts';
import { show } from '../history/event.ts';
import type { TransactionHistory } from '../isolation/transaction-history.ts';
import { Outcome } from '../isolation/transaction-table.ts';
import type { TransactionTable } from '../isolation/transaction-table.ts';
import type { InvariantResult, InvariantViolation } from './invariant-result.ts';

/** The cost of checking a read grows with the square of its number of keys. */
const MAX_KEYS = 1_000;

/**
 * Two transactions, given by their rows. The first saw `key` and missed `other`, and the second saw `other` and missed
 * `key`.
 */
interface Fork {
  readonly rows: readonly [number, number];
  readonly key: number;
  readonly other: number;
}

/**
 * Checks Jepsen's long-fork workload, read as `rw-register`: each key is written once, and no two reads may see two
 * writes in opposite orders. The writes need not be in the history.
 *
 * @throws {HistoryError} for a read of more than 1,000 keys.
 */
export function checkLongFork({ table }: TransactionHistory): InvariantResult {
  if (table.model !== 'rw-register')
    throw new ArgumentError(`expected a history of the model rw-register, found ${table.model}`);
  // For each key: the keys that were missed by a read that saw this key, each with the row of the first such read.
  const missedWith = new Map<number, Map<number, number>>();
  let [reads, count] = [0, 0];
  let first: Fork | undefined;
  for (let row = 0; row < table.length; row++) {
    if (table.outcome.data[row] !== Outcome.ok) continue;
    const { seen, missed } = readsOf(table, row);
    if (seen.length + missed.length > 0) reads++;
    let fork: Fork | undefined;
    for (const key of missed.length > 0 ? seen : []) {
      const rows = missedWith.get(key) ?? new Map<number, number>();
      missedWith.set(key, rows);
      for (const other of missed) {
        const opposite = missedWith.get(other)?.get(key) ?? row;
        if (opposite !== row && other !== key) fork ??= { rows: [opposite, row], key: other, other: key };
        if (!rows.has(other)) rows.set(other, row);
      }
    }
    if (fork !== undefined) count++;
    first ??= fork;
  }
  const common = { model: 'long-fork', reads } as const;
  if (first !== undefined)
    return { verdict: 'invalid', ...common, anomalies: [explain(table, first, count)] };
  const reason = findDoubt(table);
  return {
    ...(reason === undefined ? { verdict: 'valid' } : { verdict: 'unknown', reason }),
    ...common,
    anomalies: [],
  };
}

/**
 * Returns the keys in which a transaction found a value, and the keys that it found empty. Reads of its own writes are
 * ignored, because they say nothing about the order of writes.
 */
function readsOf(table: TransactionTable, row: number): { seen: number[]; missed: number[] } {
  const [own, seen, missed] = [new Set<number>(), new Set<number>(), new Set<number>()];
  for (let step = table.firstStep.data[row]!; step < table.firstStep.data[row + 1]!; step++) {
    const key = table.key.data[step]!;
    if (table.isWrite.data[step] === 1) own.add(key);
    else if (!own.has(key)) (table.value[step] === null ? missed : seen).add(key);
  }
  const keys = seen.size + missed.size;
  if (keys > MAX_KEYS)
    throw new HistoryError(
      'INVALID_VALUE',
      table.at(row).line,
      `a read of at most ${MAX_KEYS} keys`,
      `${keys}`,
    );
  return { seen: [...seen], missed: [...missed] };
}

function findDoubt(table: TransactionTable): InvariantResult['reason'] {
  const values = new Map<number, unknown>();
  let hasFound = false;
  for (const [step, value] of table.value.entries()) {
    if (value === null || table.outcome.data[table.row.data[step]!] === Outcome.fail) continue;
    const key = table.key.data[step]!;
    if ((values.get(key) ?? value) !== value) return 'multiple-writes';
    values.set(key, value);
    hasFound ||= table.isWrite.data[step] === 0;
  }
  return hasFound ? undefined : 'no-reads';
}

function explain(table: TransactionTable, { rows, key, other }: Fork, count: number): InvariantViolation {
  const [a, b] = [table.at(rows[0]), table.at(rows[1])];
  const [x, y] = [show(table.keys[key]), show(table.keys[other])];
  return {
    type: 'long-fork',
    name: 'long fork',
    sentence:
      `The read in line ${a.line} saw the write of key ${x} but not that of key ${y}, and the read in line ${b.line} ` +
      `saw the write of key ${y} but not that of key ${x}. No order of the two writes explains both.`,
    operations: [a.id, b.id],
    count,
  };
}
