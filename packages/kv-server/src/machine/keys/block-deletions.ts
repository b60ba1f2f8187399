import type { KeyNumber } from './key-index.ts';

/** A block of the sorted index that would exceed this many keys is split in two. */
export const MAX_BLOCK = 512;

/** Shared by all blocks without a deleted key. */
const NONE_DELETED = new Float64Array(MAX_BLOCK).fill(Infinity);

/**
 * The revision at which each key of a block was deleted, or Infinity for a key that exists. A block without a deleted
 * key has no array of its own. A change that would need one is refused, so that only scans allocate memory.
 */
export class Deletions {
  revisions: Float64Array = NONE_DELETED;
  /** No value in `revisions` is higher. */
  last = Infinity;
  #length: number;
  #deleted = 0;

  constructor(numbers: Uint32Array, deletedAt: (number: KeyNumber) => number) {
    this.#length = numbers.length;
    for (let slot = 0; slot < numbers.length; slot++) {
      const revision = deletedAt(numbers[slot] as number);
      if (revision === Infinity) continue;
      if (this.#deleted++ === 0) this.revisions = NONE_DELETED.slice();
      this.revisions[slot] = revision;
    }
    this.#changed();
  }

  /** Returns false if the change is refused. */
  insert(slot: number, revision: number): boolean {
    if (this.#deleted > 0) {
      this.revisions.copyWithin(slot + 1, slot, this.#length);
      this.revisions[slot] = Infinity;
    }
    this.#length++;
    this.last = Infinity;
    return revision === Infinity || this.set(slot, revision);
  }

  /** Returns false if the change is refused. */
  set(slot: number, revision: number): boolean {
    if (this.#deleted === 0) return revision === Infinity;
    this.#deleted += Number(revision !== Infinity) - Number(this.revisions[slot] !== Infinity);
    this.revisions[slot] = revision;
    this.last = Math.max(this.last, revision);
    this.#changed();
    return true;
  }

  remove(slot: number): void {
    this.#length--;
    if (this.#deleted === 0) return;
    if (this.revisions[slot] !== Infinity) this.#deleted--;
    this.revisions.copyWithin(slot, slot + 1, this.#length + 1);
    this.#changed();
  }

  #changed(): void {
    if (this.#deleted === 0) this.revisions = NONE_DELETED;
    if (this.#deleted < this.#length || this.last !== Infinity) return;
    this.last = this.revisions.subarray(0, this.#length).reduce((a, b) => Math.max(a, b), 0);
  }
}
