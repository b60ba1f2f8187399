/** Enough for a few dozen commands; one retained piece keeps the whole slab alive. */
const SLAB_BYTES = 16_384;

/**
 * A slab allocator for short zeroed buffers, like Node's buffer pool: a typed array with its own
 * memory costs several times as much to allocate and collect as a view.
 *
 * @internal
 */
export class Slab {
  readonly #slabBytes: number;
  #memory = new ArrayBuffer(0);
  #left = 0;

  /** Pieces of more than a quarter of `slabBytes` have memory of their own. */
  constructor(slabBytes: number = SLAB_BYTES) {
    this.#slabBytes = slabBytes;
  }

  take(length: number): Uint8Array<ArrayBuffer> {
    if (length === 0 || 4 * length > this.#slabBytes) return new Uint8Array(length);
    if (length > this.#left) {
      this.#memory = new ArrayBuffer(this.#slabBytes);
      this.#left = this.#slabBytes;
    }
    const piece = new Uint8Array(this.#memory, this.#slabBytes - this.#left, length);
    this.#left -= length;
    return piece;
  }
}
