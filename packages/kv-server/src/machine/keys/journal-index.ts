import type { KeyRange } from '@seaworthy/client/wire';

import { keyToString } from '../bytes.ts';
import type { Journal } from './journal.ts';
import { offsetOf, type RecordLocation, type RecordPages } from './record-pages.ts';

/** The number of changes in a block. Sorting that many changes takes a few milliseconds. */
const BLOCK = 4_096;
/** Roughly the number of comparisons that sorting needs for each change, which is also what one binary search needs. */
const DEPTH = Math.log2(BLOCK);
/** Fewer changes than this are scanned without an index. */
const MIN_INDEXED = 64;
/** A scan stops after this many matches, since the watch's page may be full by then. */
const MAX_MATCHES = 64;

interface Block {
  /** The position of the first change that is sorted. */
  readonly start: number;
  /**
   * The positions of the changes relative to `start`, sorted by key. The block may have gained more changes since it
   * was sorted.
   */
  readonly byKey: Uint16Array;
  /** The number of changes that were scanned without matching since the block was last sorted. */
  misses: number;
}

export interface FoundChanges {
  /** In ascending order. */
  readonly positions: readonly number[];
  /** The position at which the next search continues. */
  readonly next: number;
  /** About how many keys were compared. */
  readonly work: number;
}

const UNSORTED = new Uint16Array(0);

/**
 * Finds the changes of a range of keys in the journal. A block of changes is sorted by key once scans have wasted as
 * many comparisons on the block as sorting it would take. All later readers use the sorted block, regardless of where
 * they begin and how fast they read.
 */
export class JournalIndex {
  readonly #journal: Journal;
  readonly #records: RecordPages;
  /** Indexed by block number. */
  readonly #blocks = new Map<number, Block>();
  /** The number of a block that is worth sorting. */
  #due: number | null = null;

  constructor(journal: Journal, records: RecordPages) {
    this.#journal = journal;
    this.#records = records;
  }

  /**
   * Searches from the position `from`, and stops no later than at the end of that block. Must not be called within a
   * transaction.
   */
  search(range: KeyRange, from: number): FoundChanges {
    const number = Math.floor(from / BLOCK);
    const [start, end] = this.#boundsOf(number);
    if (from < start || from >= end) throw new RangeError(`change ${from} is not in the journal`);
    if (end - from < MIN_INDEXED) return this.#scan(range, from, end);
    let block = this.#blocks.get(number);
    if (block === undefined) this.#blocks.set(number, (block = { start, byKey: UNSORTED, misses: 0 }));
    if (from < block.start + block.byKey.length) return this.#lookUp(block, range, from);
    const found = this.#scan(range, from, end);
    // Do not count the misses of watches that keep up with the writes. They read only the end of a block, so sorting
    // would not help them.
    if (end - from >= from - start) block.misses += found.work - found.positions.length;
    if (block.misses >= (end - start) * DEPTH) this.#due = number;
    return found;
  }

  /** Sorts at most one block. Searches give the same results until the next call. */
  sortSome(): void {
    const number = this.#due;
    this.#due = null;
    if (number === null || !this.#blocks.has(number)) return;
    const [start, end] = this.#boundsOf(number);
    this.#blocks.set(number, { start, byKey: this.#sort(start, end), misses: 0 });
  }

  /**
   * Drops the blocks that contain freed changes, because the keys of those changes can no longer be read. `start` is
   * where the journal started before the changes were freed.
   */
  trim(start: number): void {
    if (this.#blocks.size === 0) return;
    for (let number = Math.floor(start / BLOCK); number * BLOCK < this.#journal.start; number++)
      this.#blocks.delete(number);
  }

  #boundsOf(number: number): readonly [start: number, end: number] {
    return [Math.max(number * BLOCK, this.#journal.start), Math.min((number + 1) * BLOCK, this.#journal.end)];
  }

  #scan(range: KeyRange, from: number, end: number): FoundChanges {
    const positions: number[] = [];
    let at = from;
    for (; at < end && positions.length < MAX_MATCHES; at++)
      if (this.#records.isIn(this.#journal.locationAt(at), range)) positions.push(at);
    return { positions, next: at, work: at - from };
  }

  #lookUp(block: Block, range: KeyRange, from: number): FoundChanges {
    const { start, byKey } = block;
    const next = start + byKey.length;
    const first = this.#firstFrom(block, range.key);
    let last = first;
    while (last < byKey.length && this.#records.isIn(this.#locationAt(block, last), range)) last++;
    if (last === first) return { positions: [], next, work: DEPTH };
    const positions: number[] = [];
    for (const offset of byKey.slice(first, last).sort())
      if (start + offset >= from) positions.push(start + offset);
    return { positions, next, work: DEPTH + last - first };
  }

  /** The first slot whose key is not below `key`. */
  #firstFrom(block: Block, key: Uint8Array): number {
    let low = 0;
    let high = block.byKey.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#records.compareKey(this.#locationAt(block, middle), key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #locationAt({ start, byKey }: Block, slot: number): RecordLocation {
    return this.#journal.locationAt(start + (byKey[slot] as number));
  }

  #sort(start: number, end: number): Uint16Array {
    const changes = Array.from({ length: end - start }, (_, at) => {
      const location = this.#journal.locationAt(start + at);
      return { at, key: keyToString(this.#records.pageAt(location).peekKey(offsetOf(location))) };
    });
    // Strings are compared natively, however long their common prefix is.
    changes.sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key)));
    return new Uint16Array(changes.map(({ at }) => at));
  }
}
