/** Records the time of each event, provided that every event has one. */
export class Times {
  #isComplete = true;
  readonly #indices: number[] = [];
  readonly #nanoseconds: number[] = [];

  /** Indices must increase. */
  add(index: number, nanoseconds: number | undefined): void {
    if (nanoseconds === undefined) {
      this.#isComplete = false;
      this.#indices.length = 0;
      this.#nanoseconds.length = 0;
    } else if (this.#isComplete) {
      this.#indices.push(index);
      this.#nanoseconds.push(nanoseconds);
    }
  }

  /** Returns an object with the `time` field for the history, or an empty object if the times are incomplete. */
  asField(): { readonly time?: (index: number) => number } {
    return this.#isComplete && this.#indices.length > 0 ? { time: (index) => this.#find(index) } : {};
  }

  /** The time of an event in milliseconds. If no event has this index, the time of the last event before it. */
  #find(index: number): number {
    let low = 0;
    let high = this.#indices.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (this.#indices[middle]! <= index) low = middle;
      else high = middle;
    }
    return this.#nanoseconds[low]! / 1_000_000;
  }
}
