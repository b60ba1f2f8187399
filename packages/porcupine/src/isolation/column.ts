type Numbers = Int32Array | Float64Array | Uint8Array;

/** A typed array that grows at its end. */
export class Column<T extends Numbers> {
  readonly #Type: new (length: number) => T;
  /** Longer than {@link Column.length}, and replaced when it grows. */
  data: T;
  length = 0;

  constructor(Type: new (length: number) => T, capacity = 8) {
    this.#Type = Type;
    this.data = new Type(capacity);
  }

  push(value: number): void {
    if (this.length === this.data.length) {
      const grown = new this.#Type(this.length * 2 + 8);
      grown.set(this.data);
      this.data = grown;
    }
    this.data[this.length++] = value;
  }

  /** What was pushed so far, without a copy. */
  view(): T {
    return this.data.subarray(0, this.length) as T;
  }
}
