import { sortInPieces } from './sort-in-pieces.js';
/** A block is cut in two when it has more. */
const MAX_BLOCK = 512;
/** The initial fill of a block, which leaves space for insertions. */
const FIRST_BLOCK = 384;
/** Late keys inserted between two yields. */
const PIECE = 256;
/** Shared by all blocks without a deleted key. */
const NONE_DELETED = new Float64Array(MAX_BLOCK).fill(Infinity);
function newBlock() {
    return { numbers: new Uint32Array(MAX_BLOCK), length: 0, deletedAt: null, lastDeletedAt: Infinity };
}
/** A key that exists was added, or keys were taken out. */
function rearranged(block) {
    if (block.deletedAt !== NONE_DELETED)
        block.deletedAt = null;
}
/**
 * The sorted index: all key numbers in key order, as a list of blocks. It is built on the first range
 * request, so that workloads of single keys do not pay for it. Deleted keys stay as tombstones while history
 * needs them. A scan skips whole blocks of tombstones, so that a queue does not get slower to read with the
 * keys that have passed through it.
 */
export class KeyOrder {
    #comparer;
    #blocks = [];
    constructor(comparer) {
        this.#comparer = comparer;
    }
    /**
     * Sorts all keys incrementally, yielding after each piece. Keys added meanwhile must be in `late`; none may
     * be removed.
     */
    static *of(numbers, late, comparer) {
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
            for (const number of late.splice(0, PIECE))
                order.add(number);
        }
        return order;
    }
    get heldBytes() {
        return this.#blocks.length * MAX_BLOCK * Uint32Array.BYTES_PER_ELEMENT;
    }
    add(number) {
        const { compare } = this.#comparer;
        const at = this.#search((other) => compare(other, number) < 0);
        if (at.block === this.#blocks.length) {
            // The key sorts last; the last block usually has space for it.
            if (at.block === 0)
                this.#blocks.push(newBlock());
            else
                at.block--;
            at.slot = this.#blocks[at.block].length;
        }
        let block = this.#blocks[at.block];
        if (block.length === MAX_BLOCK) {
            const kept = at.slot === MAX_BLOCK ? FIRST_BLOCK : MAX_BLOCK / 2;
            this.#split(at.block, kept);
            if (at.slot > kept) {
                at.slot -= kept;
                block = this.#blocks[at.block + 1];
            }
        }
        block.numbers.copyWithin(at.slot + 1, at.slot, block.length);
        block.numbers[at.slot] = number;
        block.length++;
        // A key that came while the others were sorted may be deleted already.
        if (this.#comparer.deletedAt(number) === Infinity)
            rearranged(block);
        else
            block.deletedAt = null;
    }
    /** A key that is there was deleted, or exists again. */
    refresh(number) {
        const { compare } = this.#comparer;
        this.#blocks[this.#search((other) => compare(other, number) < 0).block].deletedAt = null;
    }
    /** Takes out a key that is there, and can still be compared with others. */
    remove(number) {
        const { compare } = this.#comparer;
        const at = this.#search((other) => compare(other, number) < 0);
        const block = this.#blocks[at.block];
        if (block?.numbers[at.slot] !== number)
            throw new RangeError(`key ${number} is not in its place`);
        block.numbers.copyWithin(at.slot, at.slot + 1, block.length);
        block.length--;
        rearranged(block);
        if (block.length === 0)
            this.#blocks.splice(at.block, 1);
    }
    /** The numbers of all keys from `from` on, and before `to`, if that is not null; without those deleted at or before `revision`. */
    *ascending(from, to, revision) {
        const { compareTo } = this.#comparer;
        const start = this.#search((other) => compareTo(other, from) < 0);
        const end = to === null ? null : this.#search((other) => compareTo(other, to) < 0);
        const last = end?.block ?? this.#blocks.length - 1;
        for (let at = start.block; at <= last && at < this.#blocks.length; at++) {
            const { numbers, length } = this.#blocks[at];
            const deletedAt = this.#deletionsIn(at, revision);
            if (deletedAt === null)
                continue;
            const stop = at === end?.block ? end.slot : length;
            for (let slot = at === start.block ? start.slot : 0; slot < stop; slot++)
                if (deletedAt[slot] > revision)
                    yield numbers[slot];
        }
    }
    /** The same, the last one first. */
    *descending(from, to, revision) {
        const { compareTo } = this.#comparer;
        const start = this.#search((other) => compareTo(other, from) < 0);
        const end = to === null ? null : this.#search((other) => compareTo(other, to) < 0);
        for (let at = Math.min(end?.block ?? Infinity, this.#blocks.length - 1); at >= start.block; at--) {
            const { numbers, length } = this.#blocks[at];
            const deletedAt = this.#deletionsIn(at, revision);
            if (deletedAt === null)
                continue;
            const first = at === start.block ? start.slot : 0;
            for (let slot = (at === end?.block ? end.slot : length) - 1; slot >= first; slot--)
                if (deletedAt[slot] > revision)
                    yield numbers[slot];
        }
    }
    /** How many keys a range has, deleted ones included, up to `most`. */
    count(from, to, most) {
        const { compareTo } = this.#comparer;
        const start = this.#search((other) => compareTo(other, from) < 0);
        const end = this.#search((other) => to === null || compareTo(other, to) < 0);
        if (end.block < start.block)
            return 0;
        let count = end.slot - start.slot;
        for (let at = start.block; at < end.block && count < most; at++)
            count += this.#blocks[at].length;
        return Math.max(0, Math.min(most, count));
    }
    /** When each key of a block was deleted; null if all were by `revision`. */
    #deletionsIn(at, revision) {
        const block = this.#blocks[at];
        if (block.deletedAt === null) {
            const deletedAt = new Float64Array(block.length);
            let [first, last] = [Infinity, 0];
            for (let slot = 0; slot < block.length; slot++) {
                const each = this.#comparer.deletedAt(block.numbers[slot]);
                deletedAt[slot] = each;
                first = Math.min(first, each);
                last = Math.max(last, each);
            }
            block.deletedAt = first === Infinity ? NONE_DELETED : deletedAt;
            block.lastDeletedAt = last;
        }
        return block.lastDeletedAt > revision ? block.deletedAt : null;
    }
    /** The position of the first key for which `isBefore` is false; past the last block if there is none. */
    #search(isBefore) {
        let low = 0;
        let high = this.#blocks.length;
        while (low < high) {
            const middle = (low + high) >>> 1;
            const { numbers, length } = this.#blocks[middle];
            if (isBefore(numbers[length - 1]))
                low = middle + 1;
            else
                high = middle;
        }
        const block = this.#blocks[low];
        if (block === undefined)
            return { block: low, slot: 0 };
        let first = 0;
        let end = block.length;
        while (first < end) {
            const middle = (first + end) >>> 1;
            if (isBefore(block.numbers[middle]))
                first = middle + 1;
            else
                end = middle;
        }
        return { block: low, slot: first };
    }
    #split(at, kept) {
        const block = this.#blocks[at];
        const second = { ...newBlock(), length: block.length - kept };
        second.numbers.set(block.numbers.subarray(kept, block.length));
        this.#blocks.splice(at + 1, 0, second);
        block.length = kept;
        rearranged(block);
    }
}
//# sourceMappingURL=key-order.js.map