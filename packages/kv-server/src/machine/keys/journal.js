/** Entries per piece. Pieces let the oldest entries be freed, and avoid copying on growth. */
const PIECE_SHIFT = 10;
const PIECE = 2 ** PIECE_SHIFT;
const WORDS = 3;
const LOCATION = 0;
const PREVIOUS = 1;
const BYTES = 2;
/**
 * An entry's cost besides the bytes of the previous version. All releases must count alike, so this never
 * changes.
 */
const ENTRY_COST = 24;
/**
 * The change log behind history and watches. Each entry holds its revision, its record's location, the
 * previous record's location plus one (0: none), the key and value bytes of the previous record (0 if the key
 * did not exist), and whether it is a deletion. Positions only grow.
 */
export class Journal {
    #pieces = [];
    /** The position of the first entry of the first piece. */
    #base = 0;
    #start = 0;
    #horizon = 0;
    #end = 0;
    #cost = 0;
    /** The total cost of the entries from {@link horizon} on, in bytes. */
    get cost() {
        return this.#cost;
    }
    /** The position of the oldest entry that is still kept. */
    get start() {
        return this.#start;
    }
    /** The position of the oldest entry that is not compacted. */
    get horizon() {
        return this.#horizon;
    }
    /** The position that the next entry gets. */
    get end() {
        return this.#end;
    }
    get heldBytes() {
        return this.#pieces.length * PIECE * (8 + WORDS * 8);
    }
    add(revision, location, previous, bytes, isDeletion) {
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
    undo() {
        this.#end--;
        this.#cost -= ENTRY_COST + this.bytesAt(this.#end);
    }
    revisionAt(position) {
        return this.#pieceAt(position).revisions[this.#slotOf(position)];
    }
    locationAt(position) {
        return this.#wordAt(position, LOCATION);
    }
    previousAt(position) {
        return this.#wordAt(position, PREVIOUS);
    }
    bytesAt(position) {
        return this.#wordAt(position, BYTES) >>> 1;
    }
    isDeletionAt(position) {
        return (this.#wordAt(position, BYTES) & 1) === 1;
    }
    setPrevious(position, previous) {
        this.#pieceAt(position).words[this.#slotOf(position) * WORDS + PREVIOUS] = previous;
    }
    /** Moves the horizon past its oldest entry, and returns that entry's revision. */
    pass() {
        const position = this.#horizon++;
        this.#cost -= ENTRY_COST + this.bytesAt(position);
        return this.revisionAt(position);
    }
    /** Forgets the oldest entry, which is behind the horizon. */
    shift() {
        this.#start++;
        if (this.#start - this.#base < PIECE)
            return;
        this.#pieces.shift();
        this.#base += PIECE;
    }
    /** The locations from {@link horizon} on, as they are now. Nothing is copied: those of finished transactions never change. */
    capture() {
        const [pieces, from, to] = [[...this.#pieces], this.#horizon - this.#base, this.#end - this.#base];
        return {
            length: to - from,
            *[Symbol.iterator]() {
                for (let at = from; at < to; at++)
                    yield pieces[at >>> PIECE_SHIFT].words[(at & (PIECE - 1)) * WORDS + LOCATION];
            },
        };
    }
    /** The position of the first entry of `revision` or a later one. */
    find(revision) {
        let [low, high] = [this.#start, this.#end];
        while (low < high) {
            const middle = Math.floor((low + high) / 2);
            if (this.revisionAt(middle) < revision)
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }
    #wordAt(position, word) {
        return this.#pieceAt(position).words[this.#slotOf(position) * WORDS + word];
    }
    #pieceAt(position) {
        return this.#pieces[(position - this.#base) >>> PIECE_SHIFT];
    }
    /** The index of an entry in its piece. */
    #slotOf(position) {
        return (position - this.#base) & (PIECE - 1);
    }
}
//# sourceMappingURL=journal.js.map