import { outcomes, type Overview } from '../data.ts';
import type { Selection } from './filter.ts';
import { type Model, ok } from './model.ts';

/** Statistics for equal intervals of time, computed from the workload's operations that match the filter. */
export interface Bins {
  /** Width of a bin in seconds. */
  readonly width: number;
  /** The start of each bin, in seconds. One extra element holds the end of the last bin. */
  readonly seconds: Float64Array;
  /** Completions per second, by outcome. */
  readonly rates: readonly Float64Array[];
  /**
   * Median and 99th percentile latency of `ok` operations, in milliseconds, by function; null for an empty
   * bin.
   */
  readonly quantiles: readonly { readonly p50: (number | null)[]; readonly p99: (number | null)[] }[];
}

const most = 160;

/** A round width that cuts the run into at most {@link most} bins. */
export function binWidth(seconds: number): number {
  const rough = Math.max(seconds / most, 1e-4);
  const power = 10 ** Math.floor(Math.log10(rough));
  return power * ([1, 2, 5, 10].find((factor) => factor * power >= rough) ?? 10);
}

export function makeBins(model: Model, { mask }: Selection): Bins {
  if (model.data.overview !== undefined) return binsOf(model.data.overview, model.data.operations.functions);
  const width = binWidth(model.duration / 1e9);
  const length = Math.floor(model.duration / 1e9 / width) + 1;
  const columns = model.data.operations;
  const rates = outcomes.map(() => new Float64Array(length + 1));
  const latencies = columns.functions.map(() => Array.from({ length }, (): number[] => []));
  for (let i = 0; i < model.count; i++) {
    const lasted = columns.duration[i]!;
    if (mask[i] !== 1 || model.isOfWorkload[i] === 0 || lasted < 0) continue;
    const bin = Math.min(Math.floor(model.end[i]! / 1e9 / width), length - 1);
    rates[model.outcome[i]!]![bin]! += 1 / width;
    if (model.outcome[i] === ok) latencies[model.f[i]!]![bin]!.push(lasted / 1e6);
  }
  for (const rate of rates) rate[length] = rate[length - 1]!;
  return {
    width,
    seconds: Float64Array.from({ length: length + 1 }, (_, bin) => bin * width),
    rates,
    quantiles: latencies.map((byBin) => {
      for (const list of byBin) list.sort((a, b) => a - b);
      return {
        p50: byBin.map((list) => quantile(list, 0.5)),
        p99: byBin.map((list) => quantile(list, 0.99)),
      };
    }),
  };
}

/** The bins of a run whose operations are not all in the page; no filter applies to them. */
function binsOf(
  { widthSeconds: width, completions, latencies }: Overview,
  functions: readonly string[],
): Bins {
  const length = completions[0]?.length ?? 0;
  const inMs = (list: readonly (number | null)[] = []): (number | null)[] =>
    Array.from({ length }, (_, bin) => (list[bin] ?? 0) / 1e6 || null);
  return {
    width,
    seconds: Float64Array.from({ length: length + 1 }, (_, bin) => bin * width),
    rates: completions.map((counts) => Float64Array.from([...counts, counts.at(-1) ?? 0], (n) => n / width)),
    quantiles: functions.map((name) => {
      const found = latencies.find(({ f }) => f === name);
      return { p50: inMs(found?.p50), p99: inMs(found?.p99) };
    }),
  };
}

/** The quantile of an ascending list, by nearest rank. */
export function quantile(sorted: readonly number[], share: number): number | null {
  return sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? null;
}
