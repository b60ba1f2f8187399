import { keyHash } from './key-hash.js';
/** The index is sharded into tables that grow separately, so that no rehash takes long. */
const TABLES = 256;
const TABLE_SHIFT = 24;
const MIN_SLOTS = 4;
/** A table grows when more than this part of its slots is taken. */
const MAX_LOAD = 2 / 3;
/** A slot is a hash, and the number of a key plus one; a slot is free where that is 0. */
const SLOT_WORDS = 2;
/** Locations are kept in pieces of so many, so that none takes long to grow. */
const PIECE_SHIFT = 10;
const PIECE = 2 ** PIECE_SHIFT;
/**
 * Maps keys to record locations, in hash tables with linear probing. A `Map` would need a string per key, all
 * of which the garbage collector traces during its pauses; these tables are a few typed arrays.
 */
export class KeyIndex {
    #secret;
    #isKeyAt;
    #tables = Array.from({ length: TABLES }, () => ({
        slots: new Uint32Array(MIN_SLOTS * SLOT_WORDS),
        count: 0,
    }));
    #locations = [];
    /** Numbers of keys that are gone. */
    #unused = [];
    #numbers = 0;
    #size = 0;
    constructor(secret, isKeyAt) {
        this.#secret = secret;
        this.#isKeyAt = isKeyAt;
    }
    /** Number of keys. */
    get size() {
        return this.#size;
    }
    /** Bytes of memory that the tables take. */
    get heldBytes() {
        const locations = this.#locations.length * PIECE * Float64Array.BYTES_PER_ELEMENT;
        return this.#tables.reduce((sum, { slots }) => sum + slots.byteLength, locations);
    }
    /** The numbers of the keys present when iteration starts. No key may be removed until it ends. */
    *all() {
        // A `Set` holds no more than 2^24 items.
        const isUnused = new Uint8Array(this.#numbers);
        for (const number of this.#unused)
            isUnused[number] = 1;
        for (let number = 0; number < isUnused.length; number++)
            if (isUnused[number] === 0)
                yield number;
    }
    /** The hash of the first `length` bytes of `key`, which the other methods take. */
    hashOf(key, length = key.length) {
        return keyHash(key, length, this.#secret);
    }
    find(hash, key, length = key.length) {
        const { slots } = this.#tableOf(hash);
        for (let slot = firstSlot(slots, hash);; slot = nextSlot(slots, slot)) {
            const content = slots[slot + 1];
            if (content === 0)
                return undefined;
            if (slots[slot] === hash && this.#isKeyAt(this.locationOf(content - 1), key, length))
                return content - 1;
        }
    }
    /** Where the key of this number is. */
    locationOf(number) {
        return this.#locations[number >>> PIECE_SHIFT][number % PIECE];
    }
    /** Adds a key that is not there. */
    add(hash, location) {
        const table = this.#tableOf(hash);
        const number = this.#unused.pop() ?? this.#numbers++;
        if (number >>> PIECE_SHIFT === this.#locations.length)
            this.#locations.push(new Float64Array(PIECE));
        this.move(number, location);
        const slot = slotOf(table.slots, hash, 0);
        table.slots[slot] = hash;
        table.slots[slot + 1] = number + 1;
        this.#size++;
        table.count++;
        if (table.count * SLOT_WORDS > table.slots.length * MAX_LOAD)
            grow(table);
        return number;
    }
    /** The key of this number is at `to` from now on. */
    move(number, to) {
        this.#locations[number >>> PIECE_SHIFT][number % PIECE] = to;
    }
    /** Removes a key. Another one may have its number then. */
    remove(hash, number) {
        const table = this.#tableOf(hash);
        closeGap(table.slots, slotOf(table.slots, hash, number + 1));
        this.#unused.push(number);
        this.#size--;
        table.count--;
    }
    #tableOf(hash) {
        return this.#tables[hash >>> TABLE_SHIFT];
    }
}
/** The slot that `content` is in, a number plus one that must be there, or, with 0, the free slot for a key of that hash. */
function slotOf(slots, hash, content) {
    let slot = firstSlot(slots, hash);
    while (slots[slot + 1] !== content) {
        if (slots[slot + 1] === 0)
            throw new RangeError(`no key of hash ${hash} has number ${content - 1}`);
        slot = nextSlot(slots, slot);
    }
    return slot;
}
function firstSlot(slots, hash) {
    return (hash * SLOT_WORDS) & (slots.length - 1);
}
function nextSlot(slots, slot) {
    return (slot + SLOT_WORDS) & (slots.length - 1);
}
function grow(table) {
    const old = table.slots;
    const slots = new Uint32Array(old.length * 2);
    for (let from = 0; from < old.length; from += SLOT_WORDS) {
        if (old[from + 1] === 0)
            continue;
        move(old, from, slots, slotOf(slots, old[from], 0));
    }
    table.slots = slots;
}
/**
 * Backward-shift deletion: empties a slot and moves up the entries that probing would otherwise miss (Knuth,
 * vol. 3, 6.4, algorithm R).
 */
function closeGap(slots, gap) {
    const mask = slots.length - 1;
    for (let slot = nextSlot(slots, gap); slots[slot + 1] !== 0; slot = nextSlot(slots, slot)) {
        const first = firstSlot(slots, slots[slot]);
        const isReachable = ((slot - first) & mask) < ((slot - gap) & mask);
        if (isReachable)
            continue;
        move(slots, slot, slots, gap);
        gap = slot;
    }
    slots[gap + 1] = 0;
}
function move(from, slot, to, toSlot) {
    to[toSlot] = from[slot];
    to[toSlot + 1] = from[slot + 1];
}
//# sourceMappingURL=key-index.js.map