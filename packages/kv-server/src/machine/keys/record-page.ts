import type { ItemList, KeyItem } from '@seaworthy/client/wire';

import type { PageMemory } from './page-memory.ts';

/** A key's revisions, version and lease; see `KeyState`. */
export interface KeyHistory {
  readonly createRevision: number;
  readonly modRevision: number;
  /** 0 marks a tombstone: the key was deleted at {@link modRevision}. */
  readonly version: number;
  /** The lease that the key is attached to; 0 for none. */
  readonly lease: number;
}

/** The highest possible version. The answer to a `get` has only 48 bits for the version. */
export const MAX_VERSION: number = 2 ** 48 - 1;

export function bornAt(revision: number, lease: number | null): KeyHistory {
  return { createRevision: revision, modRevision: revision, version: 1, lease: lease ?? 0 };
}

export function deletedAt(revision: number): KeyHistory {
  return { createRevision: 0, modRevision: revision, version: 0, lease: 0 };
}

/** A key, its value and its history at one revision. */
export interface KeyRecord extends KeyHistory {
  readonly keyLength: number;
  /** A view of the key, directly followed by the value. */
  readonly keyAndValue: Uint8Array;
}

/** A view of the key of a record. */
export function keyOf({ keyLength, keyAndValue }: KeyRecord): Uint8Array {
  return keyAndValue.subarray(0, keyLength);
}

/**
 * Records begin at multiples of this many bytes, so that their numeric fields can be read as elements of a typed array.
 */
export const ALIGNMENT = 8;

/*
 * A record in memory begins with six numbers of 8 bytes each: the journal position of the change that ended it
 * (plus one, or 0 while the record is current), createRevision, modRevision, lease, version, and the location of
 * the record that it replaced (plus one, or 0 for none). The lengths of the key and the value follow, with 4 bytes
 * each, and then the key and the value.
 *
 * Numbers have the processor's byte order, because a page never leaves its process.
 */
const HEADER_BYTES = 56;
const ENDED = 0;
const CREATED = 1;
const MODIFIED = 2;
const LEASE = 3;
const VERSION = 4;
const PREVIOUS = 5;
const KEY_LENGTH = 12;
const VALUE_LENGTH = 13;
/** The value of `ENDED` in a record that was rolled back. */
const NEVER = -1;
const NOTHING = new Uint8Array(0);
/**
 * Keys whose common prefix is longer than this are compared in native code. A native comparison has a fixed overhead,
 * but is far faster per byte.
 */
const SHORT_KEY_BYTES = 96;

/** The bytes that a record takes. */
export function recordBytes(keyLength: number, valueLength: number): number {
  return Math.ceil((HEADER_BYTES + keyLength + valueLength) / ALIGNMENT) * ALIGNMENT;
}

/**
 * An append-only page of records. After a record is added, only two of its fields can change: the mark that says when
 * it ended, and the link to the previous record. A view of a value, or a captured page, therefore stays valid. A page's
 * memory is reused only if no view of it was handed out.
 */
export class RecordPage {
  /** Cached, as reading `#bytes.buffer` would cost as much as creating a view. */
  readonly #memory: ArrayBuffer;
  readonly #bytes: Uint8Array;
  readonly #numbers: Float64Array;
  readonly #words: Uint32Array;
  #filled = 0;
  #needed = 0;
  #newest = 0;
  #oldest = Infinity;
  #isLent = false;
  /** The reference count. The store holds one reference, and so does each capture. */
  #references = 1;
  readonly capacity: number;

  /** `memory` need not be initialized, and may be longer than `capacity`. */
  constructor(memory: ArrayBuffer, capacity: number) {
    this.capacity = capacity;
    this.#memory = memory;
    this.#bytes = new Uint8Array(memory, 0, capacity);
    this.#numbers = new Float64Array(memory, 0, capacity / 8);
    this.#words = new Uint32Array(memory, 0, capacity / 4);
  }

  /** Bytes of all records. */
  get filled(): number {
    return this.#filled;
  }

  /** Bytes of the records that are still reachable. */
  get needed(): number {
    return this.#needed;
  }

  /** The highest `modRevision` in this page, not counting records that were copied here. */
  get newest(): number {
    return this.#newest;
  }

  /** The lowest `modRevision` in this page. */
  get oldest(): number {
    return this.#oldest;
  }

  /** Marks the page as referenced from outside, so that its memory is not reused after it is dropped. */
  lend(): this {
    this.#isLent = true;
    return this;
  }

  retain(): this {
    this.#references++;
    return this;
  }

  /**
   * Drops a reference. Dropping the last reference frees the memory, unless a view of the page may still exist. In that
   * case, the memory is left to the garbage collector.
   */
  giveUp(memory: PageMemory): void {
    if (--this.#references === 0 && !this.#isLent) memory.free(this.#memory);
  }

  /** Appends a record, which must fit. `pieces` concatenate to the key and the value. Returns its offset. */
  add(history: KeyHistory, keyLength: number, pieces: readonly Uint8Array[], previous = 0): number {
    const offset = this.#filled;
    let end = offset + HEADER_BYTES;
    for (let at = 0; at < pieces.length; at++) {
      const piece = pieces[at] as Uint8Array;
      this.#bytes.set(piece, end);
      end += piece.length;
    }
    const numbers = offset >> 3;
    this.#numbers[numbers + ENDED] = 0;
    this.#numbers[numbers + CREATED] = history.createRevision;
    this.#numbers[numbers + MODIFIED] = history.modRevision;
    this.#numbers[numbers + LEASE] = history.lease;
    this.#numbers[numbers + VERSION] = history.version;
    this.#numbers[numbers + PREVIOUS] = previous;
    const valueLength = end - offset - HEADER_BYTES - keyLength;
    const words = offset >> 2;
    this.#words[words + KEY_LENGTH] = keyLength;
    this.#words[words + VALUE_LENGTH] = valueLength;
    const bytes = recordBytes(keyLength, valueLength);
    this.#filled += bytes;
    this.#needed += bytes;
    this.#newest = Math.max(this.#newest, history.modRevision);
    this.#oldest = Math.min(this.#oldest, history.modRevision);
    return offset;
  }

  /** Appends a copy of a record of another page, which must fit. Returns its offset. */
  copy(from: RecordPage, offset: number): number {
    const copied = this.#filled;
    const bytes = from.bytesAt(offset);
    this.#bytes.set(new Uint8Array(from.#memory, offset, bytes), copied);
    this.#filled += bytes;
    this.#needed += bytes;
    this.#oldest = Math.min(this.#oldest, from.modRevisionAt(offset));
    return copied;
  }

  /** Marks the record at `offset` as ended by the change at `position` of the journal. */
  end(offset: number, position: number): void {
    this.#numbers[(offset >> 3) + ENDED] = position + 1;
  }

  /** Marks the record at `offset` as current again. */
  undoEnd(offset: number): void {
    this.#numbers[(offset >> 3) + ENDED] = 0;
  }

  /** Marks the record at `offset` as rolled back. */
  undo(offset: number): void {
    this.#numbers[(offset >> 3) + ENDED] = NEVER;
  }

  /** Marks `bytes` of records as garbage. */
  release(bytes: number): void {
    this.#needed -= bytes;
  }

  /** The journal position of the change that ended the record at `offset`; null if it is current. */
  endedAt(offset: number): number | null {
    const ended = this.#numbers[(offset >> 3) + ENDED] as number;
    return ended === 0 ? null : ended - 1;
  }

  modRevisionAt(offset: number): number {
    return this.#numbers[(offset >> 3) + MODIFIED] as number;
  }

  createRevisionAt(offset: number): number {
    return this.#numbers[(offset >> 3) + CREATED] as number;
  }

  versionAt(offset: number): number {
    return this.#numbers[(offset >> 3) + VERSION] as number;
  }

  leaseAt(offset: number): number {
    return this.#numbers[(offset >> 3) + LEASE] as number;
  }

  /** The location, plus one, of the previous version of the record at `offset`; 0 for none. */
  previousAt(offset: number): number {
    return this.#numbers[(offset >> 3) + PREVIOUS] as number;
  }

  setPrevious(offset: number, previous: number): void {
    this.#numbers[(offset >> 3) + PREVIOUS] = previous;
  }

  historyAt(offset: number): KeyHistory {
    return {
      createRevision: this.createRevisionAt(offset),
      modRevision: this.modRevisionAt(offset),
      version: this.versionAt(offset),
      lease: this.leaseAt(offset),
    };
  }

  /** Whether the key at `offset` is the first `length` bytes of `key`. */
  isKeyAt(offset: number, key: Uint8Array, length: number): boolean {
    if (this.keyLengthAt(offset) !== length) return false;
    if (length > SHORT_KEY_BYTES) return this.#compareLongKey(offset, key, 0, length) === 0;
    const start = offset + HEADER_BYTES;
    const bytes = this.#bytes;
    for (let at = 0; at < length; at++) if (bytes[start + at] !== key[at]) return false;
    return true;
  }

  /** Compares the key at `offset` with a key in another page. The result is negative if this page's key comes first. */
  compareKeys(offset: number, other: RecordPage, otherOffset: number): number {
    const start = otherOffset + HEADER_BYTES;
    return this.compareKey(offset, other.#bytes, start, start + other.keyLengthAt(otherOffset));
  }

  /** Like {@link compareKeys}, for the key between `start` and `end` of `bytes`. */
  compareKey(offset: number, bytes: Uint8Array, start = 0, end: number = bytes.length): number {
    const own = offset + HEADER_BYTES;
    const length = this.keyLengthAt(offset);
    const common = Math.min(length, end - start);
    for (let at = 0; at < common; at++) {
      if (at === SHORT_KEY_BYTES) return this.#compareLongKey(offset, bytes, start, end);
      const difference = (this.#bytes[own + at] as number) - (bytes[start + at] as number);
      if (difference !== 0) return difference;
    }
    return length - (end - start);
  }

  #compareLongKey(offset: number, bytes: Uint8Array, start: number, end: number): number {
    return Buffer.compare(this.peekKey(offset), bytes.subarray(start, end));
  }

  /** Compares the value at `offset` with `value`. The result is negative if the stored value comes first. */
  compareValue(offset: number, value: Uint8Array): number {
    const start = offset + HEADER_BYTES + this.keyLengthAt(offset);
    return Buffer.compare(new Uint8Array(this.#memory, start, this.valueLengthAt(offset)), value);
  }

  /** A view of the value at `offset`. */
  valueAt(offset: number): Uint8Array {
    const start = offset + HEADER_BYTES + this.keyLengthAt(offset);
    return this.#view(start, this.valueLengthAt(offset));
  }

  /** A view of the key at `offset`. */
  keyAt(offset: number): Uint8Array {
    return this.#view(offset + HEADER_BYTES, this.keyLengthAt(offset));
  }

  /** Adds the key at `offset` to `items`, with or without its value. */
  addTo(items: ItemList, offset: number, withValue: boolean): void {
    const valueLength = withValue ? this.valueLengthAt(offset) : 0;
    const keyLength = this.keyLengthAt(offset);
    const content = new Uint8Array(this.#memory, offset + HEADER_BYTES, keyLength + valueLength);
    items.add(content, keyLength, this.historyAt(offset));
  }

  /** Copies the key and the value at `offset` into `target`. */
  copyContent(offset: number, target: Uint8Array, at: number): void {
    target.set(new Uint8Array(this.#memory, offset + HEADER_BYTES, this.contentBytesAt(offset)), at);
  }

  /** The key item that is stored at `offset`. Its key and value are views, not copies. */
  itemAt(offset: number, withValue: boolean): KeyItem {
    const value = withValue ? this.valueAt(offset) : NOTHING;
    const { createRevision, modRevision, version, lease } = this.historyAt(offset);
    return { key: this.keyAt(offset), value, createRevision, modRevision, version, lease };
  }

  /**
   * A temporary view of the key at `offset`. The caller must not keep it, because the page's memory can still be
   * reused.
   */
  peekKey(offset: number): Uint8Array {
    return new Uint8Array(this.#memory, offset + HEADER_BYTES, this.keyLengthAt(offset));
  }

  /**
   * Finds the first record from `offset` on that is either current, or was ended by a change at or after the journal
   * position `position`. Returns the record's offset, or `end` if there is no such record.
   */
  nextAfter(position: number, offset: number, end: number): number {
    let next = offset;
    while (next < end) {
      const ended = this.#numbers[(next >> 3) + ENDED] as number;
      if (ended === 0 || ended > position) return next;
      next += this.bytesAt(next);
    }
    return end;
  }

  /** The bytes that the record at `offset` takes. */
  bytesAt(offset: number): number {
    return recordBytes(this.keyLengthAt(offset), this.valueLengthAt(offset));
  }

  /** The bytes of key and value at `offset`. */
  contentBytesAt(offset: number): number {
    return this.keyLengthAt(offset) + this.valueLengthAt(offset);
  }

  keyLengthAt(offset: number): number {
    return this.#words[(offset >> 2) + KEY_LENGTH] as number;
  }

  valueLengthAt(offset: number): number {
    return this.#words[(offset >> 2) + VALUE_LENGTH] as number;
  }

  #view(start: number, length: number): Uint8Array {
    this.#isLent = true;
    return new Uint8Array(this.#memory, start, length);
  }
}
