import type { CapturedChanges, RecordLocation } from './record-pages.ts';

/**
 * The journal is stored in pieces of `PIECE` entries each. This lets the oldest entries be freed, and avoids copying
 * when the journal grows.
 */
const PIECE_SHIFT = 10;
const PIECE = 2 ** PIECE_SHIFT;
const WORDS = 3;
const LOCATION = 0;
const PREVIOUS = 1;
const BYTES = 2;
/**
 * The bytes that each entry counts towards the size of the history, in addition to the bytes of the key's previous
 * version. All releases must compute the same cost, so this value never changes.
 */
const ENTRY_COST = 24;

interface Piece {
  readonly revisions: Float64Array;
  readonly words: Float64Array;
  /** The total cost of the entries in this piece. */
  cost: number;
}

/**
 * The change log on which history and watches are based. Each entry holds:
 *
 * - the revision of the change;
 * - the location of its record;
 * - the location of the previous record plus one, or 0 if there is none;
 * - the size of the previous record's key and value, or 0 if the key did not exist;
 * - whether the change is a deletion.
 *
 * The positions of entries only grow.
 */
export class Journal {
  #pieces: Piece[] = [];
  /** The position of the first entry of the first piece. */
  #base = 0;
  #start = 0;
  #horizon = 0;
  #end = 0;
  #cost = 0;
  #passedCost = 0;

  /** The total cost of the entries from {@link horizon} on, in bytes. */
  get cost(): number {
    return this.#cost;
  }

  /** The total cost of the entries that have been compacted but not yet freed. */
  get passedCost(): number {
    return this.#passedCost;
  }

  /** The position of the oldest entry that is still kept. */
  get start(): number {
    return this.#start;
  }

  /** The position of the oldest entry that is not compacted. */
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
      this.#pieces.push({
        revisions: new Float64Array(PIECE),
        words: new Float64Array(PIECE * WORDS),
        cost: 0,
      });
    const piece = this.#pieceAt(this.#end);
    const { revisions, words } = piece;
    const slot = this.#slotOf(this.#end);
    revisions[slot] = revision;
    words[slot * WORDS + LOCATION] = location;
    words[slot * WORDS + PREVIOUS] = previous;
    words[slot * WORDS + BYTES] = bytes * 2 + (isDeletion ? 1 : 0);
    this.#end++;
    piece.cost += ENTRY_COST + bytes;
    this.#cost += ENTRY_COST + bytes;
  }

  /** Uses up a position for a change that is not recorded because the store keeps no history. */
  skip(): void {
    if (this.#pieces.length > 0) throw new Error('a change is left out of the history');
    this.#base = this.#start = this.#horizon = ++this.#end;
  }

  /** Removes the newest entry, for a rollback. */
  undo(): void {
    this.#end--;
    const cost = ENTRY_COST + this.bytesAt(this.#end);
    this.#pieceAt(this.#end).cost -= cost;
    this.#cost -= cost;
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

  /**
   * Moves the horizon past all entries up to `revision`. There may be millions of such entries, so whole pieces are
   * skipped at once.
   */
  pass(revision: number): void {
    while (this.#isUpTo(this.#horizon, revision)) {
      const at = this.#horizon;
      const isWhole = this.#slotOf(at) === 0 && this.#isUpTo(at + PIECE - 1, revision);
      const cost = isWhole ? this.#pieceAt(at).cost : ENTRY_COST + this.bytesAt(at);
      this.#cost -= cost;
      this.#passedCost += cost;
      this.#horizon += isWhole ? PIECE : 1;
    }
  }

  /** Removes the oldest entry, which must be before the horizon. */
  shift(): void {
    this.#passedCost -= ENTRY_COST + this.bytesAt(this.#start);
    this.#start++;
    if (this.#start - this.#base < PIECE) return;
    this.#pieces.shift();
    this.#base += PIECE;
  }

  /**
   * Captures the locations from {@link horizon} on. Nothing is copied, because the locations of finished
   * transactions never change.
   */
  capture(): CapturedChanges {
    const [pieces, from, to] = [[...this.#pieces], this.#horizon - this.#base, this.#end - this.#base];
    return {
      start: this.#horizon,
      length: to - from,
      *[Symbol.iterator]() {
        for (let at = from; at < to; at++)
          yield (pieces[at >>> PIECE_SHIFT] as Piece).words[(at & (PIECE - 1)) * WORDS + LOCATION] as number;
      },
    };
  }

  /** The position of the first entry whose revision is at least `revision`. */
  find(revision: number): number {
    let [low, high] = [this.#start, this.#end];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.revisionAt(middle) < revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #isUpTo(position: number, revision: number): boolean {
    return position < this.#end && this.revisionAt(position) <= revision;
  }

  #wordAt(position: number, word: number): number {
    return this.#pieceAt(position).words[this.#slotOf(position) * WORDS + word] as number;
  }

  #pieceAt(position: number): Piece {
    return this.#pieces[(position - this.#base) >>> PIECE_SHIFT] as Piece;
  }

  /** The index of an entry in its piece. */
  #slotOf(position: number): number {
    return (position - this.#base) & (PIECE - 1);
  }
}
