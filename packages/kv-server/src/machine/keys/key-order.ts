import { Deletions, MAX_BLOCK } from './block-deletions.ts';
import type { KeyNumber } from './key-index.ts';
import { sortInPieces } from './sort-in-pieces.ts';

/** The number of keys that a block starts with, which leaves space for insertions. */
const FIRST_BLOCK = 384;
/** Keys that were added during the sort are inserted afterwards. This many of them are inserted between two yields. */
const PIECE = 256;
/**
 * The number of past revisions for which a block caches its count of keys. Each paginated listing in progress uses one
 * such revision.
 */
const MAX_PAST_COUNTS = 16;

interface Block {
  readonly numbers: Uint32Array;
  length: number;
  /** Null until a scan needs them. From then on they are kept up to date, since a queue is scanned after each change. */
  deletions: Deletions | null;
  /** The number of keys that exist; null until it is first needed. */
  live: number | null;
  /** No key was created or deleted after this revision. */
  toggledAt: number;
  /** A cache that maps some earlier revisions to the number of keys that existed then. */
  pastCounts: Map<number, number> | null;
  /**
   * The most recently used entry of `pastCounts`. It is kept here because looking it up in each of thousands of maps
   * would cause processor cache misses.
   */
  pastRevision: number;
  pastCount: number | undefined;
}

/** The callbacks with which {@link KeyOrder.countAt} examines keys at a past revision. */
export interface PastReader {
  existed(number: KeyNumber): boolean;
  /** Whether the count must stop. Called before each key is examined, except for the first key. */
  mustStop(): boolean;
}

interface Position {
  block: number;
  slot: number;
}

function newBlock(): Block {
  const numbers = new Uint32Array(MAX_BLOCK);
  return {
    numbers,
    length: 0,
    deletions: null,
    live: null,
    toggledAt: 0,
    pastCounts: null,
    pastRevision: 0,
    pastCount: undefined,
  };
}

function pastCountOf(block: Block, revision: number): number | undefined {
  if (block.pastCounts === null) return undefined;
  if (block.pastRevision !== revision)
    [block.pastRevision, block.pastCount] = [revision, block.pastCounts.get(revision)];
  return block.pastCount;
}

/**
 * Compares keys, which are identified by their numbers. A negative result means that the first key comes before the
 * second.
 */
export interface KeyComparer {
  readonly compare: (a: KeyNumber, b: KeyNumber) => number;
  readonly compareTo: (number: KeyNumber, key: Uint8Array) => number;
  /** The revision that deleted the key; Infinity if it exists. */
  readonly deletedAt: (number: KeyNumber) => number;
  /** The revision that last created or deleted the key. */
  readonly toggledAt: (number: KeyNumber) => number;
}

/**
 * The sorted index: all key numbers in key order, as a list of blocks. It is built on the first range request, so that
 * workloads that use only single keys do not pay for it. Deleted keys stay as tombstones while the history needs them.
 * A scan skips whole blocks of tombstones, so that reading a queue does not get slower as more keys pass through the
 * queue.
 */
export class KeyOrder {
  readonly #comparer: KeyComparer;
  #blocks: Block[] = [];
  /** The position that {@link #find} returned last. It may be stale. */
  #found: Position = { block: 0, slot: 0 };

  private constructor(comparer: KeyComparer) {
    this.#comparer = comparer;
  }

  /**
   * Sorts all keys incrementally, and yields after each piece of work. Keys that are added during the sort must be
   * appended to `late`. No key may be removed during the sort.
   */
  static *of(
    numbers: Float64Array,
    late: KeyNumber[],
    comparer: KeyComparer,
  ): Generator<void, KeyOrder, undefined> {
    const order = new KeyOrder(comparer);
    const sorted = yield* sortInPieces(numbers, comparer.compare);
    for (let start = 0; start < sorted.length; start += FIRST_BLOCK) {
      const part = sorted.subarray(start, start + FIRST_BLOCK);
      const block = { ...newBlock(), length: part.length };
      block.numbers.set(part);
      order.#blocks.push(block);
    }
    while (late.length > 0) {
      yield;
      for (const number of late.splice(0, PIECE)) order.add(number);
    }
    return order;
  }

  get heldBytes(): number {
    return this.#blocks.length * MAX_BLOCK * Uint32Array.BYTES_PER_ELEMENT;
  }

  add(number: KeyNumber): void {
    const { compare } = this.#comparer;
    const at = this.#search((other) => compare(other, number) < 0);
    if (at.block === this.#blocks.length) {
      // The key sorts last; the last block usually has space for it.
      if (at.block === 0) this.#blocks.push(newBlock());
      else at.block--;
      at.slot = (this.#blocks[at.block] as Block).length;
    }
    let block = this.#blocks[at.block] as Block;
    if (block.length === MAX_BLOCK) {
      const kept = at.slot === MAX_BLOCK ? FIRST_BLOCK : MAX_BLOCK / 2;
      this.#split(at.block, kept);
      if (at.slot > kept) {
        at.slot -= kept;
        block = this.#blocks[at.block + 1] as Block;
      }
    }
    block.numbers.copyWithin(at.slot + 1, at.slot, block.length);
    block.numbers[at.slot] = number;
    block.length++;
    // A key that was added during the sort may have been deleted since.
    const deletedAt = this.#comparer.deletedAt(number);
    if (block.deletions?.insert(at.slot, deletedAt) === false) block.deletions = null;
    this.#tally(block, number, deletedAt === Infinity ? 1 : 0);
  }

  /** Call when a key in the index has been deleted or created again. */
  refresh(number: KeyNumber): void {
    const at = this.#find(number);
    const block = this.#blocks[at.block] as Block;
    const deletedAt = this.#comparer.deletedAt(number);
    if (block.deletions?.set(at.slot, deletedAt) === false) block.deletions = null;
    this.#tally(block, number, deletedAt === Infinity ? 1 : -1);
  }

  /**
   * Removes a key from the index. Its record must still be readable, because finding the key compares it with
   * others.
   */
  remove(number: KeyNumber): void {
    const at = this.#find(number);
    const block = this.#blocks[at.block];
    if (block?.numbers[at.slot] !== number) throw new RangeError(`key ${number} is not in its place`);
    block.numbers.copyWithin(at.slot, at.slot + 1, block.length);
    block.length--;
    if (this.#exists(number)) this.#tally(block, number, -1);
    block.deletions?.remove(at.slot);
    if (block.length === 0) this.#blocks.splice(at.block, 1);
  }

  /**
   * The numbers of the keys from `from` up to, but not including, `to`. A null `to` means no upper bound. Keys that
   * were deleted at or before `revision` are skipped.
   */
  *ascending(
    from: Uint8Array,
    to: Uint8Array | null,
    revision: number,
  ): Generator<KeyNumber, void, undefined> {
    const { compareTo } = this.#comparer;
    const start = this.#search((other) => compareTo(other, from) < 0);
    const end = to === null ? null : this.#search((other) => compareTo(other, to) < 0);
    const last = end?.block ?? this.#blocks.length - 1;
    for (let at = start.block; at <= last && at < this.#blocks.length; at++) {
      const { numbers, length } = this.#blocks[at] as Block;
      const deletedAt = this.#deletionsIn(at, revision);
      if (deletedAt === null) continue;
      const stop = at === end?.block ? end.slot : length;
      for (let slot = at === start.block ? start.slot : 0; slot < stop; slot++)
        if ((deletedAt[slot] as number) > revision) yield numbers[slot] as number;
    }
  }

  /** Like {@link ascending}, in descending order. */
  *descending(
    from: Uint8Array,
    to: Uint8Array | null,
    revision: number,
  ): Generator<KeyNumber, void, undefined> {
    const { compareTo } = this.#comparer;
    const start = this.#search((other) => compareTo(other, from) < 0);
    const end = to === null ? null : this.#search((other) => compareTo(other, to) < 0);
    for (let at = Math.min(end?.block ?? Infinity, this.#blocks.length - 1); at >= start.block; at--) {
      const { numbers, length } = this.#blocks[at] as Block;
      const deletedAt = this.#deletionsIn(at, revision);
      if (deletedAt === null) continue;
      const first = at === start.block ? start.slot : 0;
      for (let slot = (at === end?.block ? end.slot : length) - 1; slot >= first; slot--)
        if ((deletedAt[slot] as number) > revision) yield numbers[slot] as number;
    }
  }

  /** Counts the keys in a range, including deleted keys. The count stops at `most`. */
  count(from: Uint8Array, to: Uint8Array | null, most: number): number {
    const { compareTo } = this.#comparer;
    const start = this.#search((other) => compareTo(other, from) < 0);
    const end = this.#search((other) => to === null || compareTo(other, to) < 0);
    if (end.block < start.block) return 0;
    let count = end.slot - start.slot;
    for (let at = start.block; at < end.block && count < most; at++)
      count += (this.#blocks[at] as Block).length;
    return Math.max(0, Math.min(most, count));
  }

  /**
   * Counts the keys of a range that existed at `revision`. For a block that lies completely in the range, a cached
   * count is used. Individual keys are examined only at the two ends of the range, and once in each block that has
   * gained or lost a key since `revision`. If `reader` stops the count, `next` is the key at which it stopped.
   */
  countAt(
    from: Uint8Array,
    to: Uint8Array | null,
    revision: number,
    reader: PastReader,
  ): { count: number; next: KeyNumber | null } {
    const { compareTo, toggledAt } = this.#comparer;
    const start = this.#search((other) => compareTo(other, from) < 0);
    const end = this.#search((other) => to === null || compareTo(other, to) < 0);
    let [count, hasLooked] = [0, false];
    for (let at = start.block; at <= end.block && at < this.#blocks.length; at++) {
      const block = this.#blocks[at] as Block;
      const first = at === start.block ? start.slot : 0;
      const stop = at === end.block ? end.slot : block.length;
      const isWhole = stop - first === block.length;
      const known = block.toggledAt <= revision ? block.live : pastCountOf(block, revision);
      if (isWhole && typeof known === 'number') {
        count += known;
        continue;
      }
      if (block.live === null) this.#summarize(block);
      const before = count;
      for (const number of block.numbers.subarray(first, stop)) {
        if (hasLooked && reader.mustStop()) return { count, next: number };
        hasLooked = true;
        if (toggledAt(number) <= revision ? this.#exists(number) : reader.existed(number)) count++;
      }
      if (!isWhole || block.toggledAt <= revision) continue;
      if (block.pastCounts === null || block.pastCounts.size === MAX_PAST_COUNTS)
        block.pastCounts = new Map();
      block.pastCounts.set(revision, count - before);
      block.pastRevision = 0;
    }
    return { count, next: null };
  }

  #exists(number: KeyNumber): boolean {
    return this.#comparer.deletedAt(number) === Infinity;
  }

  #summarize(block: Block): void {
    block.live = block.toggledAt = 0;
    for (const number of block.numbers.subarray(0, block.length))
      this.#tally(block, number, this.#exists(number) ? 1 : 0);
  }

  #tally(block: Block, number: KeyNumber, change: number): void {
    if (block.live === null) return;
    block.live += change;
    block.toggledAt = Math.max(block.toggledAt, this.#comparer.toggledAt(number));
  }

  /**
   * The revision at which each key of a block was deleted; null if all its keys were deleted at or before
   * `revision`.
   */
  #deletionsIn(at: number, revision: number): Float64Array | null {
    const block = this.#blocks[at] as Block;
    block.deletions ??= new Deletions(block.numbers.subarray(0, block.length), this.#comparer.deletedAt);
    return block.deletions.last > revision ? block.deletions.revisions : null;
  }

  /**
   * The position of a key in the index. The keys of a range are changed one after another, so the slots beside the
   * last result are tried first.
   */
  #find(number: KeyNumber): Position {
    const last = this.#found;
    const block = this.#blocks[last.block];
    if (block !== undefined)
      for (let slot = Math.max(0, last.slot - 1); slot <= last.slot + 1 && slot < block.length; slot++)
        if (block.numbers[slot] === number) return (this.#found = { block: last.block, slot });
    const { compare } = this.#comparer;
    return (this.#found = this.#search((other) => compare(other, number) < 0));
  }

  /** The position of the first key for which `isBefore` is false; past the last block if there is none. */
  #search(isBefore: (number: KeyNumber) => boolean): Position {
    let low = 0;
    let high = this.#blocks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const { numbers, length } = this.#blocks[middle] as Block;
      if (isBefore(numbers[length - 1] as number)) low = middle + 1;
      else high = middle;
    }
    const block = this.#blocks[low];
    if (block === undefined) return { block: low, slot: 0 };
    let first = 0;
    let end = block.length;
    while (first < end) {
      const middle = (first + end) >>> 1;
      if (isBefore(block.numbers[middle] as number)) first = middle + 1;
      else end = middle;
    }
    return { block: low, slot: first };
  }

  #split(at: number, kept: number): void {
    const block = this.#blocks[at] as Block;
    const second = { ...newBlock(), length: block.length - kept };
    second.numbers.set(block.numbers.subarray(kept, block.length));
    this.#blocks.splice(at + 1, 0, second);
    block.length = kept;
    block.live = block.pastCounts = block.deletions = null;
  }
}
