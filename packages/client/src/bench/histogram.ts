// This file imports nothing, because the chaos runner loads it through `internal.ts` and must not load the client.

/** One microsecond. Lower latencies are counted as this value. */
const LOWEST_MS = 0.001;
/** One hour. Higher latencies are counted as this value, although the reported maximum stays exact. */
const HIGHEST_MS = 3_600_000;
/** The number of buckets for each power of two. The largest relative error is the reciprocal of this number. */
const SUB_BUCKETS = 128;
/** The number of low bits to discard from the upper 32 bits of a float64. The remaining bits select the bucket. */
const SHIFT = 20 - Math.log2(SUB_BUCKETS);

const float = new DataView(new ArrayBuffer(8));
const FIRST = floatPrefix(LOWEST_MS);
const BUCKETS = floatPrefix(HIGHEST_MS) - FIRST + 1;

/** A histogram as JSON: bucket number and count of every bucket that is not empty. */
export interface HistogramJson {
  subBuckets: 128;
  minMs: number;
  maxMs: number;
  sumMs: number;
  buckets: [number, number][];
}

/**
 * Counts latencies from 1 µs to 1 h in log-linear buckets, which grow with the latency, as in HdrHistogram. A reported
 * percentile is at most 1/128 above the true value, and never below it. All values are in milliseconds.
 */
export class Histogram {
  readonly #counts = new Float64Array(BUCKETS);
  #count = 0;
  #min = Infinity;
  #max = 0;
  #sum = 0;

  get count(): number {
    return this.#count;
  }

  /** Exact; 0 if nothing was recorded. */
  get max(): number {
    return this.#max;
  }

  /** Exact; 0 if nothing was recorded. */
  get min(): number {
    return this.#count === 0 ? 0 : this.#min;
  }

  /** Exact; 0 if nothing was recorded. */
  get mean(): number {
    return this.#count === 0 ? 0 : this.#sum / this.#count;
  }

  /** A time below zero counts as zero. */
  record(ms: number): void {
    const time = ms > 0 ? ms : 0;
    this.#counts[bucketOf(time)]! += 1;
    this.#count++;
    this.#sum += time;
    if (time < this.#min) this.#min = time;
    if (time > this.#max) this.#max = time;
  }

  /**
   * An upper bound for the latency that `percent` of the samples do not exceed; 0 if nothing was
   * recorded.
   */
  percentile(percent: number): number {
    if (!(percent > 0 && percent <= 100))
      throw new RangeError(`expected a percentile above 0 and up to 100, got ${percent}`);
    // Without the rounding, 99.9 % of 1000 would be 999.0000000000001.
    const rank = Math.ceil(Number(((percent * this.#count) / 100).toFixed(6)));
    let below = 0;
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      below += this.#counts[bucket] as number;
      if (below >= rank && below > 0) return Math.min(upperBound(bucket), this.#max);
    }
    return 0;
  }

  /** Adds what `other` has recorded. */
  merge(other: Histogram): void {
    for (let bucket = 0; bucket < BUCKETS; bucket++) this.#counts[bucket]! += other.#counts[bucket] as number;
    this.#count += other.#count;
    this.#sum += other.#sum;
    this.#min = Math.min(this.#min, other.#min);
    this.#max = Math.max(this.#max, other.#max);
  }

  toJSON(): HistogramJson {
    const buckets: [number, number][] = [];
    for (const [bucket, count] of this.#counts.entries()) if (count > 0) buckets.push([bucket, count]);
    return { subBuckets: SUB_BUCKETS, minMs: this.min, maxMs: this.#max, sumMs: this.#sum, buckets };
  }

  /** Parses the output of {@link Histogram.toJSON}. Throws a `TypeError` for anything else. */
  static fromJSON(json: unknown): Histogram {
    if (!isHistogram(json)) throw new TypeError('not a histogram written by toJSON');
    const { minMs, maxMs, sumMs, buckets } = json;
    const histogram = new Histogram();
    for (const [bucket, count] of buckets) {
      histogram.#counts[bucket]! += count;
      histogram.#count += count;
    }
    if (buckets.length > 0) histogram.#min = minMs;
    histogram.#max = maxMs;
    histogram.#sum = sumMs;
    return histogram;
  }
}

function isHistogram(json: unknown): json is HistogramJson {
  const { subBuckets, minMs, maxMs, sumMs, buckets, ...more } = Object(json) as Record<string, unknown>;
  const times = [minMs, maxMs, sumMs];
  return (
    subBuckets === SUB_BUCKETS &&
    times.every((ms) => Number.isFinite(ms) && (ms as number) >= 0) &&
    Array.isArray(buckets) &&
    buckets.every(isBucket) &&
    Object.keys(more).length === 0
  );
}

function isBucket(pair: unknown): boolean {
  if (!Array.isArray(pair) || pair.length !== 2) return false;
  const [bucket, count] = pair as unknown[];
  const isWhole = Number.isSafeInteger(bucket) && Number.isSafeInteger(count);
  return isWhole && (bucket as number) >= 0 && (bucket as number) < BUCKETS && (count as number) > 0;
}

function bucketOf(ms: number): number {
  return Math.min(BUCKETS - 1, Math.max(0, floatPrefix(ms) - FIRST));
}

/**
 * The exponent and the upper mantissa bits of a float, as an integer. This integer grows in equal steps within each
 * power of two, and continues without a gap into the next power.
 */
function floatPrefix(ms: number): number {
  float.setFloat64(0, ms);
  return float.getUint32(0) >>> SHIFT;
}

function upperBound(bucket: number): number {
  float.setUint32(0, (bucket + FIRST + 1) << SHIFT);
  float.setUint32(4, 0);
  return float.getFloat64(0);
}
