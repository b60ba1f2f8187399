import type { KeyRange, KeyState } from '@seaworthy/client/wire';

import { lengthOf } from '../bytes.ts';
import { PageMemory } from './page-memory.ts';
import { ALIGNMENT, recordBytes, RecordPage, type KeyHistory } from './record-page.ts';

/** A record's page number and offset, packed into one number. It may have more than 32 bits. */
export type RecordLocation = number;

/** The locations of the changes' records, oldest first. `start` is the journal position of the first change. */
export type CapturedChanges = Iterable<RecordLocation> & { readonly start: number; readonly length: number };

/** Called when a record has been copied to another page. */
type OnMoved = (from: RecordLocation, to: RecordLocation) => void;

const MIN_PAGE_BYTES = 16_384;
/**
 * Pages are kept this small because a page is compacted in a single step, and may hold as many as one record per 64
 * bytes.
 */
const MAX_PAGE_BYTES = 262_144;
/** The bits of a location that hold the offset. */
const OFFSET_BITS = Math.log2(MAX_PAGE_BYTES / ALIGNMENT);
const OFFSET_MASK = 2 ** OFFSET_BITS - 1;
/**
 * A record that would take more than this share of a page gets a page of its own, so that the rest of the open page
 * is not wasted.
 */
const LARGE_RECORD_SHARE = 1 / 4;
/** All records together take at most `MAX_FILLED_SHARE` times the bytes of the live records, plus `SPARE_BYTES`. */
const MAX_FILLED_SHARE = 1.18;
const SPARE_BYTES = 16 * 1024 * 1024;
/** A page with a larger share of live records is not worth compacting. */
const MAX_COMPACTED_SHARE = 0.9;
/** The maximum number of pages that one search for a page to compact examines. */
const SEARCHED = 2_048;

/**
 * A log-structured arena for a store's records. With a million records, a JavaScript object for each would take more
 * memory than the record's contents, and would lengthen garbage collection pauses. Records are only appended. A dead
 * record stays in place until the live records of its page are copied away. A capture therefore needs only a list of
 * the pages and their fill levels to find every record that was live.
 */
export class RecordPages {
  /** Indexed by page number. */
  readonly #pages: (RecordPage | null)[] = [];
  readonly #unusedNumbers: number[] = [];
  readonly #memory = new PageMemory();
  /** The number of the page that is being filled. */
  #open: number | null = null;
  /** The number of the page at which the latest search for a page to compact stopped. */
  #searched = 0;
  #held = 0;
  #filled = 0;
  #needed = 0;
  readonly #spareBytes: number;

  /** `spareBytes` is the amount of garbage that is always tolerated, however small the store is. */
  constructor(spareBytes: number = SPARE_BYTES) {
    this.#spareBytes = spareBytes;
  }

  /** Bytes of memory that the pages take. */
  get heldBytes(): number {
    return this.#held;
  }

  /**
   * Appends a record. `pieces` concatenate to the key and the value. `previous` is the location, plus one, of the
   * record that the new one replaces.
   */
  add(history: KeyHistory, keyLength: number, pieces: readonly Uint8Array[], previous = 0): RecordLocation {
    const bytes = recordBytes(keyLength, lengthOf(pieces) - keyLength);
    const number = this.#pageWithSpace(bytes);
    this.#filled += bytes;
    this.#needed += bytes;
    return locationOf(number, this.pageOf(number).add(history, keyLength, pieces, previous));
  }

  /** Marks a record of `bytes` as garbage. The record must have ended. */
  release(location: RecordLocation, bytes: number = this.pageAt(location).bytesAt(offsetOf(location))): void {
    const number = numberOf(location);
    const page = this.pageOf(number);
    this.#needed -= bytes;
    page.release(bytes);
    if (page.needed === 0 && number !== this.#open) this.#drop(number);
  }

  /** The page of a record. Use {@link offsetOf} to get the record's offset in that page. */
  pageAt(location: RecordLocation): RecordPage {
    return this.pageOf(numberOf(location));
  }

  isKeyAt(location: RecordLocation, key: Uint8Array, length: number): boolean {
    return this.pageAt(location).isKeyAt(offsetOf(location), key, length);
  }

  /** Whether the key at `location` is in the range. */
  isIn(location: RecordLocation, { key, end }: KeyRange): boolean {
    if (end === null) return this.isKeyAt(location, key, key.length);
    return this.compareKey(location, key) >= 0 && (end.length === 0 || this.compareKey(location, end) < 0);
  }

  historyAt(location: RecordLocation): KeyHistory {
    return this.pageAt(location).historyAt(offsetOf(location));
  }

  /** The revision of a tombstone; Infinity for any other record. */
  deletedAt(location: RecordLocation): number {
    const page = this.pageAt(location);
    return page.versionAt(offsetOf(location)) === 0 ? page.modRevisionAt(offsetOf(location)) : Infinity;
  }

  /** The revision at which the key of a record was created or, for a tombstone, deleted. */
  toggledAt(location: RecordLocation): number {
    const page = this.pageAt(location);
    return page.createRevisionAt(offsetOf(location)) || page.modRevisionAt(offsetOf(location));
  }

  /** A view of a value. It keeps a whole page alive. */
  valueAt(location: RecordLocation): Uint8Array {
    return this.pageAt(location).valueAt(offsetOf(location));
  }

  /** The state of a key as a `get` returns it. The value is a view, not a copy. */
  stateAt(location: RecordLocation): KeyState {
    const page = this.pageAt(location);
    const offset = offsetOf(location);
    return {
      value: page.valueAt(offset),
      createRevision: page.createRevisionAt(offset),
      modRevision: page.modRevisionAt(offset),
      version: page.versionAt(offset),
    };
  }

  keyAt(location: RecordLocation): Uint8Array {
    return this.pageAt(location).keyAt(offsetOf(location));
  }

  /** Compares a record's key with `key`. */
  compareKey(location: RecordLocation, key: Uint8Array): number {
    return this.pageAt(location).compareKey(offsetOf(location), key);
  }

  /** Compares two records by their keys. */
  compareKeys(a: RecordLocation, b: RecordLocation): number {
    return this.pageAt(a).compareKeys(offsetOf(a), this.pageAt(b), offsetOf(b));
  }

  /**
   * Captures the records that were current at `since`, and the records of the later `changes`. The capture is not
   * affected by records that are appended, ended or moved before it is read.
   */
  capture(since: number, changes: CapturedChanges): CapturedRecords {
    const pages = this.#pages.map((page) => page && { page: page.retain(), filled: page.filled });
    return new CapturedRecords(pages, since, changes, this.#memory);
  }

  /** Whether garbage takes enough memory to make compaction worthwhile. */
  get isWasteful(): boolean {
    return this.#filled > this.#needed * MAX_FILLED_SHARE + this.#spareBytes;
  }

  /**
   * Copies the live records of the emptiest page to the open page, and calls `onMoved` for each. The old locations
   * stay valid until all records are moved. Pages with records newer than `since` are skipped. `start` is the
   * position of the oldest change that the journal keeps.
   *
   * Returns whether a page was worth compacting. The search gives up after `maxMisses` pages that are not worth it,
   * and the next search continues from there.
   */
  compact(since: number, start: number, maxMisses: number, onMoved: OnMoved): boolean {
    const number = this.#emptiest(since, maxMisses);
    if (number === null) return false;
    const page = this.pageOf(number);
    for (const offset of offsetsAfter(page, start, page.filled))
      onMoved(locationOf(number, offset), this.#copy(page, offset));
    this.#needed -= page.needed;
    this.#drop(number);
    return true;
  }

  #copy(page: RecordPage, offset: number): RecordLocation {
    const bytes = page.bytesAt(offset);
    const number = this.#pageWithSpace(bytes);
    this.#filled += bytes;
    this.#needed += bytes;
    return locationOf(number, this.pageOf(number).copy(page, offset));
  }

  /** The page with the given number, which must be in use. */
  pageOf(number: number): RecordPage {
    return this.#pages[number] as RecordPage;
  }

  #pageWithSpace(bytes: number): number {
    if (bytes > MAX_PAGE_BYTES * LARGE_RECORD_SHARE) return this.#addPage(bytes);
    if (this.#open !== null) {
      const { capacity, filled } = this.pageOf(this.#open);
      if (filled + bytes <= capacity) return this.#open;
    }
    // A new page is as large as all other pages together, within fixed bounds. This keeps the memory of small stores
    // small.
    const capacity = Math.min(MAX_PAGE_BYTES, Math.max(MIN_PAGE_BYTES, this.#held, 4 * bytes));
    this.#open = this.#addPage(capacity);
    return this.#open;
  }

  #addPage(capacity: number): number {
    const number = this.#unusedNumbers.pop() ?? this.#pages.length;
    const memory = this.#memory.allocate(capacity, this.#pages.length - this.#unusedNumbers.length);
    this.#pages[number] = new RecordPage(memory, capacity);
    this.#held += capacity;
    return number;
  }

  #drop(number: number): void {
    const page = this.pageOf(number);
    page.giveUp(this.#memory);
    this.#held -= page.capacity;
    this.#filled -= page.filled;
    this.#pages[number] = null;
    this.#unusedNumbers.push(number);
  }

  /**
   * Finds the page with the smallest share of live records, other than the open page and pages with records newer
   * than `since`. Examines at most `SEARCHED` pages, and stops after `maxMisses` pages if none of them is worth
   * compacting.
   */
  #emptiest(since: number, maxMisses: number): number | null {
    let emptiest: number | null = null;
    let least = MAX_COMPACTED_SHARE;
    for (let seen = 0; seen < Math.min(SEARCHED, this.#pages.length); seen++) {
      if (emptiest === null && seen >= maxMisses) break;
      this.#searched = (this.#searched + 1) % this.#pages.length;
      const page = this.#pages[this.#searched] as RecordPage | null;
      if (page === null || this.#searched === this.#open || page.needed >= least * page.filled) continue;
      if (page.newest > since) continue;
      emptiest = this.#searched;
      least = page.needed / page.filled;
    }
    return emptiest;
  }
}

/** A captured page and its fill level; null for a page number that was not in use. */
type CapturedPage = { readonly page: RecordPage; readonly filled: number } | null;

/** The records of a store as they were at one revision, in no particular order, and the later changes, oldest first. */
export class CapturedRecords {
  readonly #pages: CapturedPage[];
  readonly #memory: PageMemory;
  readonly #since: number;
  readonly #changes: CapturedChanges;

  constructor(pages: CapturedPage[], since: number, changes: CapturedChanges, memory: PageMemory) {
    this.#memory = memory;
    this.#pages = pages;
    this.#since = since;
    this.#changes = changes;
  }

  /**
   * The location of each record that was current at the captured revision. If `isLastPass` is set, each page is
   * released once it has been read, unless the page also holds later changes.
   */
  *locations({ isLastPass = false } = {}): Generator<RecordLocation, void, undefined> {
    for (const [number, captured] of this.#pages.entries()) {
      // Skip pages that hold only later changes. Scanning a long history without yielding a record would block the
      // event loop.
      if (captured === null || captured.page.oldest > this.#since) continue;
      const { page, filled } = captured;
      for (const offset of offsetsAfter(page, this.#changes.start, filled))
        if (page.modRevisionAt(offset) <= this.#since && page.versionAt(offset) > 0)
          yield locationOf(number, offset);
      if (isLastPass && page.newest <= this.#since) this.#release(number);
    }
  }

  /** Reads {@link changes} as the last use of this capture, and releases each page after its last change. */
  *drainChanges(): Generator<RecordLocation, void, undefined> {
    const pages = this.#pages
      .flatMap((captured, number) => (captured === null ? [] : [{ number, newest: captured.page.newest }]))
      .sort((a, b) => b.newest - a.newest);
    const releaseBefore = (revision: number): void => {
      while ((pages.at(-1)?.newest ?? Infinity) < revision) this.#release(pages.pop()?.number as number);
    };
    for (const location of this.#changes) {
      releaseBefore(this.pageAt(location).modRevisionAt(offsetOf(location)));
      yield location;
    }
    releaseBefore(Infinity);
  }

  #release(number: number): void {
    this.#pages[number]?.page.giveUp(this.#memory);
    this.#pages[number] = null;
  }

  /** The location of each later change. */
  get changes(): CapturedChanges {
    return this.#changes;
  }

  /** Compares two captured records by their keys. */
  compare(a: RecordLocation, b: RecordLocation): number {
    return this.pageAt(a).compareKeys(offsetOf(a), this.pageAt(b), offsetOf(b));
  }

  /** The page of a captured record. Use {@link offsetOf} to get the record's offset in that page. */
  pageAt(location: RecordLocation): RecordPage {
    return (this.#pages[numberOf(location)] as { readonly page: RecordPage }).page;
  }
}

/**
 * The offsets of the records below `filled` that are either current, or were ended by a change at or after the journal
 * position `start`.
 */
function* offsetsAfter(page: RecordPage, start: number, filled: number): Generator<number, void, undefined> {
  let offset = page.nextAfter(start, 0, filled);
  while (offset < filled) {
    yield offset;
    offset = page.nextAfter(start, offset + page.bytesAt(offset), filled);
  }
}

function locationOf(number: number, offset: number): RecordLocation {
  return number * (OFFSET_MASK + 1) + offset / ALIGNMENT;
}

function numberOf(location: RecordLocation): number {
  return Math.floor(location / (OFFSET_MASK + 1));
}

/** The offset of a record in its page. */
export function offsetOf(location: RecordLocation): number {
  return (location & OFFSET_MASK) * ALIGNMENT;
}
