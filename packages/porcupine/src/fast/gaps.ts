import { sortByKey } from './sort.ts';

/** For each item, the open interval during which it is certainly present. */
export interface Presences {
  readonly from: Float64Array;
  readonly to: Float64Array;
}

/** Finds gaps, which are points in time at which no item has to be present. */
export class Gaps {
  readonly #presences: Presences;
  // Overlapping intervals are merged.
  readonly #starts: number[] = [];
  readonly #ends: number[] = [];

  constructor(presences: Presences) {
    this.#presences = presences;
    const { from, to } = presences;
    for (const i of sortByKey(from)) {
      if (from[i]! >= to[i]!) continue;
      const end = this.#ends.at(-1) ?? -Infinity;
      if (from[i]! >= end) {
        this.#starts.push(from[i]!);
        this.#ends.push(to[i]!);
      } else if (to[i]! > end) this.#ends[this.#ends.length - 1] = to[i]!;
    }
  }

  /** The first gap at or after `point`. */
  next(point: number): number {
    let low = 0;
    let high = this.#starts.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#starts[middle]! < point) low = middle + 1;
      else high = middle;
    }
    return Math.max(point, this.#ends[low - 1] ?? point);
  }

  /** A few items such that at least one of them is present at every point from `start` to `end`. */
  cover(start: number, end: number): number[] {
    const { from, to } = this.#presences;
    const covering: number[] = [];
    for (let point = start; point <= end; point = to[covering.at(-1)!]!) {
      let best = -1;
      for (let i = 0; i < from.length; i++) {
        if (from[i]! < point && point < to[i]! && (best < 0 || to[i]! > to[best]!)) best = i;
      }
      if (best < 0) throw new RangeError('expected no gap');
      covering.push(best);
    }
    return covering;
  }
}
