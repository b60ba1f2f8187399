import type { KeyItem } from '@seaworthy/client/wire';

import type { RecordPage } from './record-page.ts';
import { sortInPieces } from './sort-in-pieces.ts';

/** The memory of one reference. Sorting a list takes as much again. */
export const REFERENCE_BYTES = 8;
/** A reference is the position of the record's page in the list's table of pages, times this, plus its offset. */
const PAGE_STRIDE = 2 ** 32;
/** The number of references that are copied between two yields. */
const PIECE = 16_384;

/** Compares two records. The result is negative if the first one comes first. */
export type CompareRecords = (page: RecordPage, offset: number, other: RecordPage, at: number) => number;

/**
 * A list of references to records, with a fixed capacity. The list keeps the records' pages in memory, so the
 * references stay valid however the store changes.
 */
export class RecordList {
  readonly #withValues: boolean;
  readonly #pages: RecordPage[] = [];
  readonly #positions = new Map<RecordPage, number>();
  readonly #references: Float64Array;
  length = 0;
  /** The bytes of the keys and values that were added. */
  bytes = 0;

  constructor(capacity: number, withValues: boolean) {
    this.#references = new Float64Array(capacity);
    this.#withValues = withValues;
  }

  get room(): number {
    return this.#references.length - this.length;
  }

  add(page: RecordPage, offset: number): void {
    if (this.room === 0) throw new RangeError(`the list is full with ${this.length} records`);
    let position = this.#positions.get(page);
    if (position === undefined) this.#positions.set(page, (position = this.#pages.push(page.lend()) - 1));
    this.#references[this.length++] = position * PAGE_STRIDE + offset;
    this.bytes += this.#withValues ? page.contentBytesAt(offset) : page.keyLengthAt(offset);
  }

  /** Frees the memory that only {@link add} needs. */
  seal(): void {
    this.#positions.clear();
  }

  at(index: number): KeyItem {
    const reference = this.#references[index] as number;
    return this.#pageOf(reference).itemAt(offsetOf(reference), this.#withValues);
  }

  /** Sorts the list in pieces, and drops all but the first `kept` records. Equal records keep their order. */
  *sort(compare: CompareRecords, kept: number): Generator<void, void, undefined> {
    const sorted = yield* sortInPieces(this.#references.subarray(0, this.length), (a, b) =>
      compare(this.#pageOf(a), offsetOf(a), this.#pageOf(b), offsetOf(b)),
    );
    this.length = Math.min(this.length, kept);
    this.#references.set(sorted.subarray(0, this.length));
  }

  /** Copies the list in pieces. The copy has no spare room, and keeps only the pages of its own records alive. */
  *trimmed(): Generator<void, RecordList, undefined> {
    const copy = new RecordList(this.length, this.#withValues);
    for (const reference of this.#references.subarray(0, this.length)) {
      copy.add(this.#pageOf(reference), offsetOf(reference));
      if (copy.length % PIECE === 0) yield;
    }
    return copy;
  }

  #pageOf(reference: number): RecordPage {
    return this.#pages[Math.floor(reference / PAGE_STRIDE)] as RecordPage;
  }
}

function offsetOf(reference: number): number {
  return reference >>> 0;
}
