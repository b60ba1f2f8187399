import { byStart, type Interval } from './permission.ts';

/** A key, either as bytes or as a string with one character per byte. */
export type Key = Uint8Array | string;

/** The keys that a list of intervals covers. It refers to the strings of these intervals, and copies none. */
export class Coverage {
  /** The bounds of the merged intervals, which are sorted and never touch or overlap. */
  readonly #starts: readonly string[];
  readonly #ends: readonly (string | null)[];

  /** Merges adjacent and overlapping intervals, as a range may span several permissions. Drops empty intervals. */
  constructor(intervals: readonly Interval[]) {
    const starts: string[] = [];
    const ends: (string | null)[] = [];
    const filled = intervals.filter(({ from, to }) => to === null || from < to);
    for (const { from, to } of filled.sort(byStart)) {
      const last = ends.at(-1);
      if (last === null) break;
      if (last === undefined || last < from) {
        starts.push(from);
        ends.push(to);
      } else if (to === null || last < to) ends[ends.length - 1] = to;
    }
    // The copies have no spare capacity.
    this.#starts = starts.slice();
    this.#ends = ends.slice();
  }

  /** The end of the last interval that begins at or before `key`: null if it is unbounded, undefined if there is none. */
  endFrom(key: Key): string | null | undefined {
    const starts = this.#starts;
    let low = 0;
    let high = starts.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isAtMost(starts[middle] as string, key)) low = middle + 1;
      else high = middle;
    }
    return low === 0 ? undefined : this.#ends[low - 1];
  }

  has(key: Key): boolean {
    const end = this.endFrom(key);
    return end !== undefined && (end === null || !isAtMost(end, key));
  }
}

/**
 * Whether `bound` is at most `key`. The bytes are compared directly, because converting the key to a string would cost
 * half as much as the put itself.
 */
function isAtMost(bound: string, key: Key): boolean {
  if (typeof key === 'string') return bound <= key;
  const common = Math.min(bound.length, key.length);
  for (let at = 0; at < common; at++) {
    const difference = bound.charCodeAt(at) - (key[at] as number);
    if (difference !== 0) return difference < 0;
  }
  return bound.length <= key.length;
}
