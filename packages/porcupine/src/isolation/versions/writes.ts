import { NONE, Outcome } from '../transaction-table.ts';
import type { TransactionTable } from '../transaction-table.ts';

/**
 * The writes of a history, and which of them are committed.
 *
 * A _version_ is identified by the number of the step that wrote it. The initial versions of the keys are numbered
 * after the last step.
 */
export class Writes {
  /** By step: the latest earlier write of the same transaction to the same key. */
  readonly previous: Int32Array;
  /** For each step, whether its transaction writes the key again later. No other transaction may see such a write. */
  readonly isIntermediate: Uint8Array;
  /**
   * For each row, whether the transaction is committed. A transaction of unknown outcome counts as committed once a
   * read returns one of its writes.
   */
  readonly isCommitted: Uint8Array;
  /**
   * For each transaction of unknown outcome that counts as committed, by row: the read that proves the commit, and the
   * write that it returned.
   */
  readonly seen = new Map<number, { readonly read: number; readonly write: number }>();
  readonly versions: number;
  readonly #table: TransactionTable;
  readonly #steps: number;

  constructor(table: TransactionTable) {
    this.#table = table;
    this.#steps = table.row.length;
    this.versions = this.#steps + table.keys.length;
    this.previous = new Int32Array(this.#steps).fill(NONE);
    this.isIntermediate = new Uint8Array(this.#steps);
    this.isCommitted = table.outcome.view().map((outcome) => (outcome === Outcome.ok ? 1 : 0));
    const [rows, keys, isWrite] = [table.row.data, table.key.data, table.isWrite.data];
    const latest = new Int32Array(table.keys.length).fill(NONE);
    for (let step = 0; step < this.#steps; step++) {
      const write = latest[keys[step]!]!;
      if (write !== NONE && rows[write] === rows[step]) {
        this.previous[step] = write;
        this.isIntermediate[write]! |= isWrite[step]!;
      }
      if (isWrite[step] === 1) latest[keys[step]!] = step;
    }
  }

  initialOf(key: number): number {
    return this.#steps + key;
  }

  isInitial(version: number): boolean {
    return version >= this.#steps;
  }

  /** Returns the row that wrote the version, or {@link NONE} for an initial version. */
  writerOf(version: number): number {
    return version >= this.#steps ? NONE : this.#table.row.data[version]!;
  }

  keyOf(version: number): number {
    return version >= this.#steps ? version - this.#steps : this.#table.key.data[version]!;
  }

  hasFailed(write: number): boolean {
    return this.#table.outcome.data[this.writerOf(write)] === Outcome.fail;
  }

  /** Records that a read returned this write. The writing transaction must not have failed. */
  markSeen(write: number, read: number): void {
    const row = this.writerOf(write);
    if (this.isCommitted[row] === 1) return;
    this.isCommitted[row] = 1;
    this.seen.set(row, { read, write });
  }
}
