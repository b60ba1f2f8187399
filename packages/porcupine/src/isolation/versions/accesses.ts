import { NONE } from '../transaction-table.ts';
import type { TransactionTable } from '../transaction-table.ts';

/** The maximum number of keys that are searched linearly. A transaction with more keys gets a map. */
const SCANNED = 16;

/**
 * What each transaction looks like from outside: for every key that it uses, the version it read and the one it wrote.
 */
export class Accesses {
  /** The first access of each row. A row's accesses end where the next row's accesses begin. */
  readonly first: Int32Array;
  readonly row: Int32Array;
  readonly key: Int32Array;
  /**
   * For each access, the version that was read from another transaction, if that version has a place in the version
   * order.
   */
  readonly read: Int32Array;
  /** For each access, the transaction's last write to the key. */
  readonly write: Int32Array;
  /**
   * Reads that returned a committed write but have no place in the version order. Each such read is part of an anomaly.
   */
  readonly otherReads: { readonly row: number; readonly version: number }[] = [];
  length = 0;
  readonly #byKey = new Map<number, Map<number, number>>();

  constructor(table: TransactionTable) {
    const steps = table.row.length;
    this.first = new Int32Array(table.length + 1);
    this.row = new Int32Array(steps);
    this.key = new Int32Array(steps);
    this.read = new Int32Array(steps).fill(NONE);
    this.write = new Int32Array(steps).fill(NONE);
  }

  add(row: number, key: number): number {
    this.row[this.length] = row;
    this.key[this.length] = key;
    return this.length++;
  }

  countOf(row: number): number {
    return this.first[row + 1]! - this.first[row]!;
  }

  /** The access of a transaction to a key, or {@link NONE}. */
  find(row: number, key: number): number {
    const from = this.first[row]!;
    const to = this.first[row + 1]!;
    if (to - from <= SCANNED) {
      for (let access = from; access < to; access++) if (this.key[access] === key) return access;
      return NONE;
    }
    let byKey = this.#byKey.get(row);
    if (byKey === undefined) {
      byKey = new Map();
      for (let access = from; access < to; access++) byKey.set(this.key[access]!, access);
      this.#byKey.set(row, byKey);
    }
    return byKey.get(key) ?? NONE;
  }
}
