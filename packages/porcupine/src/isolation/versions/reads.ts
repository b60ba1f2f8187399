import { NONE, Outcome } from '../transaction-table.ts';
import type { TransactionTable } from '../transaction-table.ts';
import { Accesses } from './accesses.ts';
import type { Findings } from './findings.ts';
import type { Lists } from './lists.ts';
import type { Writes } from './writes.ts';

/**
 * Finds the version that each read returned. It also reports the anomalies that can be proved from a single transaction
 * and the transactions that it read from.
 */
export function resolveReads(
  table: TransactionTable,
  writes: Writes,
  lists: Lists | undefined,
  findings: Findings,
): Accesses {
  const resolver = new ReadResolver(table, writes, lists, findings);
  for (let row = 0; row < table.length; row++) resolver.addRow(row);
  return resolver.accesses;
}

class ReadResolver {
  readonly accesses: Accesses;
  readonly #table: TransactionTable;
  readonly #writes: Writes;
  readonly #lists: Lists | undefined;
  readonly #findings: Findings;

  // These arrays are indexed by key, and describe the current transaction.
  readonly #access: Int32Array;
  readonly #firstRead: Int32Array;
  readonly #firstVersion: Int32Array;
  /** The transaction's longest read so far that is a prefix of the key's longest list. */
  readonly #longestRead: Int32Array;

  constructor(table: TransactionTable, writes: Writes, lists: Lists | undefined, findings: Findings) {
    [this.#table, this.#writes, this.#lists, this.#findings] = [table, writes, lists, findings];
    this.accesses = new Accesses(table);
    const keys = table.keys.length;
    this.#access = new Int32Array(keys).fill(NONE);
    this.#firstRead = new Int32Array(keys);
    this.#firstVersion = new Int32Array(keys);
    this.#longestRead = new Int32Array(keys);
  }

  addRow(row: number): void {
    const table = this.#table;
    const outcome = table.outcome.data[row];
    const end = outcome === Outcome.fail ? 0 : table.firstStep.data[row + 1]!;
    for (let step = table.firstStep.data[row]!; step < end; step++) {
      const key = table.key.data[step]!;
      if (this.#access[key]! < this.accesses.first[row]!) {
        this.#access[key] = this.accesses.add(row, key);
        this.#firstRead[key] = this.#longestRead[key] = NONE;
      }
      if (table.isWrite.data[step] === 1) this.#addWrite(step, key);
      else if (outcome !== Outcome.ok) continue;
      else if (this.#lists === undefined) this.#addRegisterRead(step, key);
      else this.#addListRead(step, key, this.#lists);
    }
    this.accesses.first[row + 1] = this.accesses.length;
  }

  #addWrite(step: number, key: number): void {
    this.accesses.write[this.#access[key]!] = step;
    const read = this.#longestRead[key]!;
    if (read === NONE) return;
    const position = this.#lists!.position[step]!;
    if (position !== NONE && position < this.#lengthOf(read)) this.#findings.add('future', read, step);
  }

  #addRegisterRead(step: number, key: number): void {
    const writes = this.#writes;
    const value = this.#table.value[step] ?? null;
    const isInitial = value === this.#table.initial;
    const version = isInitial ? writes.initialOf(key) : this.#table.writeOf(key, value);
    const own = writes.previous[step]!;
    if (version === NONE) return this.#findings.add('garbage', step);
    if (own !== NONE) return version === own ? undefined : this.#findings.add('own-write', step, own);
    if (writes.writerOf(version) === writes.writerOf(step))
      return this.#findings.add('future', step, version);
    if (!isInitial) {
      if (writes.hasFailed(version)) return this.#findings.add('aborted', step, version);
      writes.markSeen(version, step);
    }
    this.#addVersion(step, key, version, true);
  }

  #addListRead(step: number, key: number, lists: Lists): void {
    const writes = this.#writes;
    const list = this.#table.list.data[step]!;
    let length = this.#lengthOf(step);
    const longest = this.#longestRead[key]!;
    if (length > 0 && length <= lists.common[list]! && (longest === NONE || length > this.#lengthOf(longest)))
      this.#longestRead[key] = step;
    for (let own = writes.previous[step]!; own !== NONE; own = writes.previous[own]!)
      if (length === 0 || lists.appendAt(list, --length) !== own)
        return this.#findings.add('own-write', step, own);
    if (length === 0) return this.#addVersion(step, key, writes.initialOf(key), true);
    const version = lists.appendAt(list, length - 1);
    // Garbage, aborted, future and duplicate elements are reported at any position in a list.
    if (version === NONE || writes.hasFailed(version) || writes.writerOf(version) === writes.writerOf(step))
      return;
    this.#addVersion(
      step,
      key,
      version,
      length <= lists.common[list]! && lists.position[version] === length - 1,
    );
  }

  /** @param isPlaced whether everything that the read returned agrees with the version order. */
  #addVersion(step: number, key: number, version: number, isPlaced: boolean): void {
    const access = this.#access[key]!;
    const first = this.#firstRead[key]!;
    if (first !== NONE && this.#firstVersion[key] === version) return;
    const isIntermediate = this.#writes.isIntermediate[version] === 1;
    if (isIntermediate) this.#findings.add('intermediate', step, version);
    if (first === NONE) {
      this.#firstRead[key] = step;
      this.#firstVersion[key] = version;
      if (isPlaced && !isIntermediate) this.accesses.read[access] = version;
      else this.#addOtherRead(step, version);
      return;
    }
    // Neither read gets a place in the version order. Otherwise, their edges to later versions would report the same
    // anomaly again, as a cycle.
    this.#findings.add('non-repeatable', step, first);
    this.#addOtherRead(step, version);
    if (this.accesses.read[access] !== NONE) this.#addOtherRead(step, this.accesses.read[access]!);
    this.accesses.read[access] = NONE;
  }

  #addOtherRead(step: number, version: number): void {
    if (!this.#writes.isInitial(version))
      this.accesses.otherReads.push({ row: this.#table.row.data[step]!, version });
  }

  #lengthOf(read: number): number {
    return this.#table.value[read] as number;
  }
}
