/** Counts durations in buckets, as a histogram of Prometheus does. */
export class Histogram {
  /** The upper bounds of the buckets, in seconds, ascending. */
  readonly bounds: readonly number[];
  /** The count of each bucket, not cumulative. The last bucket has no upper bound. */
  readonly counts: number[];
  sumSeconds = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = new Array<number>(bounds.length + 1).fill(0);
  }

  observe(ms: number): void {
    const seconds = ms / 1000;
    let bucket = 0;
    while (seconds > (this.bounds[bucket] ?? Infinity)) bucket++;
    this.counts[bucket] = (this.counts[bucket] ?? 0) + 1;
    this.sumSeconds += seconds;
  }
}

/** Returns `count` bounds that start at `first` and double each time. */
export function doubling(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, step) => first * 2 ** step);
}
