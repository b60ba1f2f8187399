import { keyHash, type HashSecret } from './key-hash.ts';

/** The index is sharded into tables that grow separately, so that no rehash takes long. */
const TABLES = 256;
const TABLE_SHIFT = 24;
const MIN_SLOTS = 4;
/** A table grows when more than this share of its slots is taken. */
const MAX_LOAD = 2 / 3;
/** A table shrinks when less than this share of its slots is taken. */
const MIN_LOAD = 1 / 8;
/** A slot has two words: the hash, and the key's number plus one. The second word is 0 in a free slot. */
const SLOT_WORDS = 2;
/** Locations are kept in arrays of `PIECE` elements each, so that growing never copies a long array. */
const PIECE_SHIFT = 10;
const PIECE = 2 ** PIECE_SHIFT;

interface Table {
  slots: Uint32Array;
  count: number;
}

/** Whether the key of the record at `location` is the first `length` bytes of `key`. */
export type IsKeyAt = (location: number, key: Uint8Array, length: number) => boolean;

/** The id of a key, stable while the key is indexed, even if its record moves. */
export type KeyNumber = number;

/**
 * Maps keys to record locations, in hash tables with linear probing. A `Map` would need a string per key, all
 * of which the garbage collector traces during its pauses; these tables are a few typed arrays.
 */
export class KeyIndex {
  readonly #secret: HashSecret;
  readonly #isKeyAt: IsKeyAt;
  readonly #tables: readonly Table[] = Array.from({ length: TABLES }, () => ({
    slots: new Uint32Array(MIN_SLOTS * SLOT_WORDS),
    count: 0,
  }));
  readonly #locations: Float64Array[] = [];
  /** The numbers of removed keys, for reuse. */
  readonly #unused: KeyNumber[] = [];
  #numbers = 0;
  #size = 0;

  constructor(secret: HashSecret, isKeyAt: IsKeyAt) {
    this.#secret = secret;
    this.#isKeyAt = isKeyAt;
  }

  /** Number of keys. */
  get size(): number {
    return this.#size;
  }

  /** Bytes of memory that the tables take. */
  get heldBytes(): number {
    const locations = this.#locations.length * PIECE * Float64Array.BYTES_PER_ELEMENT;
    return this.#tables.reduce((sum, { slots }) => sum + slots.byteLength, locations);
  }

  /** The numbers of the keys present when iteration starts. No key may be removed until it ends. */
  *all(): Generator<KeyNumber, void, undefined> {
    // Use a byte array, because a `Set` cannot hold more than 2^24 items.
    const isUnused = new Uint8Array(this.#numbers);
    for (const number of this.#unused) isUnused[number] = 1;
    for (let number = 0; number < isUnused.length; number++) if (isUnused[number] === 0) yield number;
  }

  /** The hash of the first `length` bytes of `key`. The other methods expect this hash as an argument. */
  hashOf(key: Uint8Array, length: number = key.length): number {
    return keyHash(key, length, this.#secret);
  }

  find(hash: number, key: Uint8Array, length: number = key.length): KeyNumber | undefined {
    const { slots } = this.#tableOf(hash);
    for (let slot = firstSlot(slots, hash); ; slot = nextSlot(slots, slot)) {
      const content = slots[slot + 1] as number;
      if (content === 0) return undefined;
      if (slots[slot] === hash && this.#isKeyAt(this.locationOf(content - 1), key, length))
        return content - 1;
    }
  }

  /** The location of the key's newest record. */
  locationOf(number: KeyNumber): number {
    return (this.#locations[number >>> PIECE_SHIFT] as Float64Array)[number % PIECE] as number;
  }

  /** Adds a key that is not yet in the index. */
  add(hash: number, location: number): KeyNumber {
    const table = this.#tableOf(hash);
    const number = this.#unused.pop() ?? this.#numbers++;
    if (number >>> PIECE_SHIFT === this.#locations.length) this.#locations.push(new Float64Array(PIECE));
    this.move(number, location);
    const slot = slotOf(table.slots, hash, 0);
    table.slots[slot] = hash;
    table.slots[slot + 1] = number + 1;
    this.#size++;
    table.count++;
    if (table.count * SLOT_WORDS > table.slots.length * MAX_LOAD) resize(table, 2);
    return number;
  }

  /** Points a key at the record at `to`. */
  move(number: KeyNumber, to: number): void {
    (this.#locations[number >>> PIECE_SHIFT] as Float64Array)[number % PIECE] = to;
  }

  /** Removes a key. Its number may then be given to another key. */
  remove(hash: number, number: KeyNumber): void {
    const table = this.#tableOf(hash);
    closeGap(table.slots, slotOf(table.slots, hash, number + 1));
    this.#unused.push(number);
    this.#size--;
    table.count--;
    const slots = table.slots.length / SLOT_WORDS;
    if (slots > MIN_SLOTS && table.count < slots * MIN_LOAD) resize(table, 1 / 2);
  }

  #tableOf(hash: number): Table {
    return this.#tables[hash >>> TABLE_SHIFT] as Table;
  }
}

/**
 * Finds the slot whose second word is `content`. To find a key in the table, pass its number plus one. To find the free
 * slot for a key with this hash, pass 0.
 */
function slotOf(slots: Uint32Array, hash: number, content: number): number {
  let slot = firstSlot(slots, hash);
  while (slots[slot + 1] !== content) {
    if (slots[slot + 1] === 0) throw new RangeError(`no key of hash ${hash} has number ${content - 1}`);
    slot = nextSlot(slots, slot);
  }
  return slot;
}

function firstSlot(slots: Uint32Array, hash: number): number {
  return (hash * SLOT_WORDS) & (slots.length - 1);
}

function nextSlot(slots: Uint32Array, slot: number): number {
  return (slot + SLOT_WORDS) & (slots.length - 1);
}

function resize(table: Table, factor: number): void {
  const old = table.slots;
  const slots = new Uint32Array(old.length * factor);
  for (let from = 0; from < old.length; from += SLOT_WORDS) {
    if (old[from + 1] === 0) continue;
    move(old, from, slots, slotOf(slots, old[from] as number, 0));
  }
  table.slots = slots;
}

/**
 * Backward-shift deletion: empties a slot and moves up the entries that probing would otherwise miss (Knuth,
 * vol. 3, 6.4, algorithm R).
 */
function closeGap(slots: Uint32Array, gap: number): void {
  const mask = slots.length - 1;
  for (let slot = nextSlot(slots, gap); slots[slot + 1] !== 0; slot = nextSlot(slots, slot)) {
    const first = firstSlot(slots, slots[slot] as number);
    const isReachable = ((slot - first) & mask) < ((slot - gap) & mask);
    if (isReachable) continue;
    move(slots, slot, slots, gap);
    gap = slot;
  }
  slots[gap + 1] = 0;
}

function move(from: Uint32Array, slot: number, to: Uint32Array, toSlot: number): void {
  to[toSlot] = from[slot] as number;
  to[toSlot + 1] = from[slot + 1] as number;
}
