type Numbers = Int32Array | Float64Array | Uint8Array;

/** A typed array that grows at its end. */
export class Column<T extends Numbers> {
  readonly #Type: new (length: number) => T;
  /** The backing array. It may be longer than {@link Column.length}, and is replaced when the column grows. */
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

  /** Returns the values pushed so far, without copying them. */
  view(): T {
    return this.data.subarray(0, this.length) as T;
  }
}
