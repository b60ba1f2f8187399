/** One buffer of 32-bit words, from which many tables are allocated in sequence. */
export class Slab {
  readonly #words: Int32Array<ArrayBuffer>;
  #end = 0;

  /** @param words must be zeroed, and must start at the beginning of their buffer. */
  constructor(words: Int32Array<ArrayBuffer>) {
    this.#words = words;
  }

  ints(count: number): Int32Array<ArrayBuffer> {
    return new Int32Array(this.#words.buffer, this.#cut(count), count);
  }

  positions(count: number): Uint32Array<ArrayBuffer> {
    return new Uint32Array(this.#words.buffer, this.#cut(count), count);
  }

  /** Each double takes two words, plus one word of padding if the array would be misaligned. */
  doubles(count: number): Float64Array<ArrayBuffer> {
    this.#end += this.#end % 2;
    return new Float64Array(this.#words.buffer, this.#cut(count * 2), count);
  }

  /** Allocates one byte for each flag, so four flags share a word. */
  flags(count: number): Uint8Array<ArrayBuffer> {
    return new Uint8Array(this.#words.buffer, this.#cut(Math.ceil(count / 4)), count);
  }

  /** Reserves the next words, and returns their offset in bytes. */
  #cut(words: number): number {
    const begin = this.#end;
    this.#end += words;
    if (this.#end > this.#words.length) throw new RangeError('expected the slab to be large enough');
    return begin * 4;
  }
}
