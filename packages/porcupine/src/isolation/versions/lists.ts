import { NONE } from '../transaction-table.ts';
import type { StoredList, TransactionTable } from '../transaction-table.ts';
import type { Findings } from './findings.ts';
import type { Writes } from './writes.ts';

/**
 * The lists that were read, with the step that appended each element. The longest list that was read from a key gives
 * the key's version order.
 */
export class Lists {
  /** For each key, the longest list that was read. If several are equally long, this is the first of them. */
  readonly longest: Int32Array;
  /** For each append step, the first position of its element in the longest list of the key. */
  readonly position: Int32Array;
  /** For each list, the length of the prefix that it shares with the longest list of the key. */
  readonly common: Int32Array;
  /** For each append step, the last list that contains its element. */
  readonly shownBy: Int32Array;
  readonly #start: Int32Array;
  readonly #appends: Int32Array;
  readonly #table: TransactionTable;
  readonly #writes: Writes;
  readonly #findings: Findings;

  constructor(table: TransactionTable, writes: Writes, findings: Findings) {
    [this.#table, this.#writes, this.#findings] = [table, writes, findings];
    const { lists } = table;
    this.longest = new Int32Array(table.keys.length).fill(NONE);
    this.position = new Int32Array(table.row.length).fill(NONE);
    this.shownBy = new Int32Array(table.row.length).fill(NONE);
    this.common = new Int32Array(lists.length);
    this.#start = new Int32Array(lists.length + 1);
    lists.forEach(({ key, elements }, list) => {
      this.#start[list + 1] = this.#start[list]! + elements.length;
      if (elements.length > (lists[this.longest[key]!]?.elements.length ?? 0)) this.longest[key] = list;
    });
    this.#appends = new Int32Array(this.#start[lists.length]!);
    lists.forEach((stored, list) => {
      this.#resolve(stored, list);
      this.#compare(stored, list);
    });
  }

  /** The step that appended the element at this position of a list; {@link NONE} if nobody did. */
  appendAt(list: number, position: number): number {
    return this.#appends[this.#start[list]! + position]!;
  }

  #resolve({ key, elements, read }: StoredList, list: number): void {
    let failed = NONE;
    for (let at = 0; at < elements.length; at++) {
      const append = this.#table.writeOf(key, elements[at]!);
      this.#appends[this.#start[list]! + at] = append;
      if (append === NONE) this.#findings.add('garbage', read, at);
      else if (this.shownBy[append] === list) this.#findings.add('duplicate', read, append);
      else {
        if (this.#writes.hasFailed(append)) {
          if (this.shownBy[append] === NONE) this.#findings.add('aborted', read, append);
          failed = append;
        } else {
          this.#checkCommitted(append, list, failed);
          failed = NONE;
        }
        this.shownBy[append] = list;
        if (this.longest[key] === list) this.position[append] = at;
      }
    }
  }

  /** @param failed the append directly before this one in the list, if that append belongs to a failed transaction. */
  #checkCommitted(append: number, list: number, failed: number): void {
    const { read } = this.#table.lists[list]!;
    const previous = this.#writes.previous[append]!;
    this.#writes.markSeen(append, read);
    if (failed !== NONE) this.#findings.add('dirty-update', read, failed, append);
    if (previous !== NONE && this.shownBy[previous] !== list)
      this.#findings.add('append-order', read, previous, append);
  }

  #compare({ key, elements, read }: StoredList, list: number): void {
    const longest = this.#table.lists[this.longest[key]!]!;
    let at = elements === longest.elements ? elements.length : 0;
    while (at < elements.length && elements[at] === longest.elements[at]) at++;
    this.common[list] = at;
    if (at < elements.length) this.#findings.add('incompatible', read, longest.read);
  }
}
