import type { OperationEvent } from '../history/event.ts';
import { outcomes, type Outcome, type Overview } from './data.ts';

const BINS = 360;
/**
 * Latencies are counted in buckets that start at one microsecond. Each bucket is wider than the previous bucket by this
 * factor.
 */
const GROWTH = 1.1;
const BUCKETS = 220;

/** Sums up the rate and latency of a whole run in a fixed amount of memory. */
export class OverviewBuilder {
  readonly #widthSeconds: number;
  readonly #length: number;
  readonly #completions: number[][];
  /** By function: a histogram for each bin, and the longest latency. */
  readonly #latencies = new Map<string, { readonly bins: Uint32Array[]; max: number }>();

  constructor(durationNs: number) {
    this.#widthSeconds = Math.max(1, Math.ceil(durationNs / 1e9 / BINS));
    this.#length = Math.floor(durationNs / 1e9 / this.#widthSeconds) + 1;
    this.#completions = outcomes.map(() => new Array<number>(this.#length).fill(0));
  }

  add(invoke: OperationEvent, { type, time, f }: OperationEvent): void {
    const bin = Math.min(Math.floor(time / 1e9 / this.#widthSeconds), this.#length - 1);
    increment(this.#completions[outcomes.indexOf(type as Outcome)], bin);
    if (type !== 'ok') return;
    let latencies = this.#latencies.get(f);
    if (latencies === undefined) {
      latencies = { bins: Array.from({ length: this.#length }, () => new Uint32Array(BUCKETS)), max: 0 };
      this.#latencies.set(f, latencies);
    }
    const took = time - invoke.time;
    latencies.max = Math.max(latencies.max, took);
    const bucket = Math.round(Math.log(Math.max(1, took / 1e3)) / Math.log(GROWTH));
    increment(latencies.bins[bin], Math.min(bucket, BUCKETS - 1));
  }

  build(): Overview {
    const latencies = [...this.#latencies].map(([f, { bins, max }]) => {
      const all = Uint32Array.from({ length: BUCKETS }, (_, bucket) =>
        bins.reduce((sum, bin) => sum + (bin[bucket] ?? 0), 0),
      );
      const of = (histogram: Uint32Array, share: number): number | null => {
        const found = quantile(histogram, share);
        return found === null ? null : Math.min(found, max);
      };
      const [p50, p99] = [bins.map((bin) => of(bin, 0.5)), bins.map((bin) => of(bin, 0.99))];
      return { f, p50, p99, whole: [of(all, 0.5), of(all, 0.99), max] as const };
    });
    return { widthSeconds: this.#widthSeconds, completions: this.#completions, latencies };
  }
}

function increment(counts: number[] | Uint32Array | undefined, at: number): void {
  if (counts !== undefined) counts[at] = (counts[at] ?? 0) + 1;
}

/** In nanoseconds; null for an empty histogram. */
function quantile(histogram: Uint32Array, share: number): number | null {
  let left = Math.ceil(share * histogram.reduce((sum, count) => sum + count, 0));
  if (left === 0) return null;
  return Math.round(1e3 * GROWTH ** histogram.findIndex((count) => (left -= count) <= 0));
}
