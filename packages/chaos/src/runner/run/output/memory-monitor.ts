import type { MemoryUse } from '../../verdict/results.ts';

/** When there are more samples than this, every second sample is dropped, and the interval doubles. */
const MAX_SAMPLES = 120;

/** Samples the memory of the runner's process. */
export class MemoryMonitor {
  #samples: MemoryUse['samples'][number][] = [];
  #intervalNs = 5e9;
  #peak = 0;

  get use(): MemoryUse {
    return { peakRssBytes: this.#peak, samples: this.#samples };
  }

  /** `time`: nanoseconds since the start of the run. */
  sample(time: number): void {
    this.#peak = Math.max(this.#peak, process.memoryUsage.rss());
    if (time < this.#samples.length * this.#intervalNs) return;
    const { rss, heapUsed } = process.memoryUsage();
    this.#peak = Math.max(this.#peak, rss);
    if (this.#samples.push({ time, rssBytes: rss, heapBytes: heapUsed }) <= MAX_SAMPLES) return;
    this.#samples = this.#samples.filter((_, at) => at % 2 === 0);
    this.#intervalNs *= 2;
  }
}

export function formatMegabytes(bytes: number): string {
  return `${Math.round(bytes / 1e6)} MB`;
}
