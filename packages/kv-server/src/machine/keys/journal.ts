import type { CapturedChanges, RecordLocation } from './record-pages.ts';

/** Entries are kept in pieces of so many, so that the oldest can be given back and none takes long to grow. */
const PIECE_SHIFT = 10;
const PIECE = 2 ** PIECE_SHIFT;
const WORDS = 3;
const LOCATION = 0;
const PREVIOUS = 1;
const BYTES = 2;
/** What an entry counts besides the bytes before it. Replicas of all releases must count alike, so this never changes. */
const ENTRY_COST = 24;

interface Piece {
  readonly revisions: Float64Array;
  readonly words: Float64Array;
}

/**
 * The changes of keys in their order: for each its revision, where its record is, the location plus one of the record before it (0:
 * there was none), how many bytes that has of key and value (0 where the key did not exist), and whether the key was deleted.
 * Positions grow for ever.
 */
export class Journal {
  #pieces: Piece[] = [];
  /** The position of the first entry of the first piece. */
  #base = 0;
  #start = 0;
  #horizon = 0;
  #end = 0;
  #cost = 0;

  /** What all entries from {@link horizon} on count together, in bytes. */
  get cost(): number {
    return this.#cost;
  }

  /** The position of the oldest entry that is still kept. */
  get start(): number {
    return this.#start;
  }

  /** The position of the oldest entry that anybody may ask for. */
  get horizon(): number {
    return this.#horizon;
  }

  /** The position that the next entry gets. */
  get end(): number {
    return this.#end;
  }

  get heldBytes(): number {
    return this.#pieces.length * PIECE * (8 + WORDS * 8);
  }

  add(
    revision: number,
    location: RecordLocation,
    previous: number,
    bytes: number,
    isDeletion: boolean,
  ): void {
    const at = this.#end - this.#base;
    if (at === this.#pieces.length * PIECE)
      this.#pieces.push({ revisions: new Float64Array(PIECE), words: new Float64Array(PIECE * WORDS) });
    const { revisions, words } = this.#pieceAt(this.#end);
    const slot = this.#slotOf(this.#end);
    revisions[slot] = revision;
    words[slot * WORDS + LOCATION] = location;
    words[slot * WORDS + PREVIOUS] = previous;
    words[slot * WORDS + BYTES] = bytes * 2 + (isDeletion ? 1 : 0);
    this.#end++;
    this.#cost += ENTRY_COST + bytes;
  }

  /** Takes the newest entry back. */
  undo(): void {
    this.#end--;
    this.#cost -= ENTRY_COST + this.bytesAt(this.#end);
  }

  revisionAt(position: number): number {
    return this.#pieceAt(position).revisions[this.#slotOf(position)] as number;
  }

  locationAt(position: number): RecordLocation {
    return this.#wordAt(position, LOCATION);
  }

  previousAt(position: number): number {
    return this.#wordAt(position, PREVIOUS);
  }

  bytesAt(position: number): number {
    return this.#wordAt(position, BYTES) >>> 1;
  }

  isDeletionAt(position: number): boolean {
    return (this.#wordAt(position, BYTES) & 1) === 1;
  }

  setPrevious(position: number, previous: number): void {
    this.#pieceAt(position).words[this.#slotOf(position) * WORDS + PREVIOUS] = previous;
  }

  /** Nobody may ask for the oldest entry any more. Returns its revision. */
  pass(): number {
    const position = this.#horizon++;
    this.#cost -= ENTRY_COST + this.bytesAt(position);
    return this.revisionAt(position);
  }

  /** Forgets the oldest entry, which is behind the horizon. */
  shift(): void {
    this.#start++;
    if (this.#start - this.#base < PIECE) return;
    this.#pieces.shift();
    this.#base += PIECE;
  }

  /** The locations from {@link horizon} on, as they are now. Nothing is copied: those of finished transactions never change. */
  capture(): CapturedChanges {
    const [pieces, from, to] = [[...this.#pieces], this.#horizon - this.#base, this.#end - this.#base];
    return {
      length: to - from,
      *[Symbol.iterator]() {
        for (let at = from; at < to; at++)
          yield (pieces[at >>> PIECE_SHIFT] as Piece).words[(at & (PIECE - 1)) * WORDS + LOCATION] as number;
      },
    };
  }

  /** The position of the first entry of `revision` or a later one. */
  find(revision: number): number {
    let [low, high] = [this.#start, this.#end];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.revisionAt(middle) < revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #wordAt(position: number, word: number): number {
    return this.#pieceAt(position).words[this.#slotOf(position) * WORDS + word] as number;
  }

  #pieceAt(position: number): Piece {
    return this.#pieces[(position - this.#base) >>> PIECE_SHIFT] as Piece;
  }

  /** The place of an entry in its piece. */
  #slotOf(position: number): number {
    return (position - this.#base) & (PIECE - 1);
  }
}
