import type { HashSecret } from './key-hash.ts';
import { KeyIndex, type KeyNumber } from './key-index.ts';
import { KeyOrder } from './key-order.ts';
import type { RecordLocation, RecordPages } from './record-pages.ts';

const LISTED_AT_ONCE = 16_384;

/**
 * Locates each key's newest record. Single keys are found by hash. Ranges use a sorted index, which is built when it is
 * first needed.
 */
export class KeyDirectory {
  readonly #records: RecordPages;
  readonly #index: KeyIndex;
  #order: KeyOrder | null = null;
  /** The keys that were added while the sorted index is being built. Null at any other time. */
  #late: KeyNumber[] | null = null;
  /** The incremental sort in progress, if any. */
  #work: Generator<void, KeyOrder, undefined> | null = null;

  constructor(secret: HashSecret, records: RecordPages) {
    this.#records = records;
    this.#index = new KeyIndex(secret, (location, key, length) => records.isKeyAt(location, key, length));
  }

  /** The number of keys, including deleted keys whose tombstones are still kept. */
  get size(): number {
    return this.#index.size;
  }

  get heldBytes(): number {
    return this.#index.heldBytes + (this.#order?.heldBytes ?? 0);
  }

  hashOf(key: Uint8Array, length: number = key.length): number {
    return this.#index.hashOf(key, length);
  }

  /** The number of a key, which is stable until the key is removed. */
  find(hash: number, key: Uint8Array, length: number = key.length): KeyNumber | undefined {
    return this.#index.find(hash, key, length);
  }

  /** The numbers of all keys, in no particular order. */
  numbers(): Iterable<KeyNumber> {
    return this.#index.all();
  }

  locationOf(number: KeyNumber): RecordLocation {
    return this.#index.locationOf(number);
  }

  /** Points a key at another record. Set `togglesExistence` if the old or the new record is a tombstone. */
  move(number: KeyNumber, to: RecordLocation, togglesExistence = false): void {
    this.#index.move(number, to);
    if (togglesExistence) this.#order?.refresh(number);
  }

  add(hash: number, location: RecordLocation): KeyNumber {
    const number = this.#index.add(hash, location);
    if (this.#late !== null) this.#late.push(number);
    else this.#order?.add(number);
    return number;
  }

  /** Whether the sorted index is being built. Until it is complete, only the most recently added key may be removed. */
  get isOrdering(): boolean {
    return this.#late !== null;
  }

  remove(hash: number, number: KeyNumber): void {
    if (this.#late === null) this.#order?.remove(number);
    else if (this.#late.pop() !== number) throw new Error('a key went while all were put in order');
    this.#index.remove(hash, number);
  }

  get isInOrder(): boolean {
    return this.#order !== null;
  }

  /**
   * The sorted index. Unless {@link prepareOrder} has built it, this sorts all keys at once, which takes time in
   * proportion to their number.
   */
  get order(): KeyOrder {
    while (this.#order === null) this.prepareOrder();
    return this.#order;
  }

  /** Does one step of building the sorted index. Returns whether the index is complete. */
  prepareOrder(): boolean {
    if (this.#order !== null) return true;
    this.#work ??= this.#ordering();
    const step = this.#work.next();
    if (step.done !== true) return false;
    this.#order = step.value;
    this.#work = this.#late = null;
    return true;
  }

  /** Discards the sorted index, so that it is built again. */
  dropOrder(): void {
    this.#order = null;
  }

  *#ordering(): Generator<void, KeyOrder, undefined> {
    const late: KeyNumber[] = [];
    this.#late = late;
    const [index, records] = [this.#index, this.#records];
    const numbers = new Float64Array(index.size);
    let count = 0;
    for (const number of index.all()) {
      numbers[count++] = number;
      if (count % LISTED_AT_ONCE === 0) yield;
    }
    return yield* KeyOrder.of(numbers, late, {
      compare: (a, b) => records.compareKeys(index.locationOf(a), index.locationOf(b)),
      compareTo: (number, key) => records.compareKey(index.locationOf(number), key),
      deletedAt: (number) => records.deletedAt(index.locationOf(number)),
      toggledAt: (number) => records.toggledAt(index.locationOf(number)),
    });
  }
}
