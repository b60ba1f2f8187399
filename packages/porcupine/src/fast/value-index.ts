import type { Value } from '../values/cell.ts';
import type { Slab } from '../slab.ts';

/** Integers up to this many times the number of values are looked up in an array. */
const SPREAD = 2;

/** Assigns consecutive numbers, starting at 0, to distinct values. It is fastest if the values are small integers. */
export class ValueIndex {
  readonly #dense: Int32Array;
  readonly #others = new Map<Value, number>();
  size = 0;

  /** The number of slab words that an index needs. */
  static wordsFor(expected: number): number {
    return expected * SPREAD;
  }

  /** @param expected the approximate number of values. */
  constructor(expected: number, slab: Slab) {
    this.#dense = slab.ints(expected * SPREAD).fill(-1);
  }

  /** Returns `false` if the value was already in the index. */
  add(value: Value): boolean {
    if (this.#isDense(value)) {
      if (this.#dense[value] !== -1) return false;
      this.#dense[value] = this.size;
    } else {
      if (this.#others.has(value)) return false;
      this.#others.set(value, this.size);
    }
    this.size += 1;
    return true;
  }

  /** The number of the value, or -1 if the value is not in the index. */
  get(value: Value): number {
    return this.#isDense(value) ? this.#dense[value]! : (this.#others.get(value) ?? -1);
  }

  #isDense(value: Value): value is number {
    return typeof value === 'number' && value >= 0 && value < this.#dense.length && Number.isInteger(value);
  }
}
