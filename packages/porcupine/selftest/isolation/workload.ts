import type { Rng } from '../../src/rng.test.support.ts';
import type { RecordedStep } from './recorded.ts';

export interface WorkloadOptions {
  /** The number of keys that are in use at a time. Keys earlier in the list are chosen more often. */
  readonly keys: number;
  /** The maximum number of steps in a transaction. */
  readonly steps: number;
  /** A key is retired after this many writes. */
  readonly writesPerKey: number;
}

/**
 * Generates the steps of transactions at random. Each key is written with the values 1, 2, 3 and so on, so different
 * keys have the same values.
 */
export class Workload {
  readonly #options: WorkloadOptions;
  readonly #rng: Rng;
  readonly #live: { key: number; writes: number }[];
  #keys: number;

  constructor(options: WorkloadOptions, rng: Rng) {
    this.#options = options;
    this.#rng = rng;
    this.#live = Array.from({ length: options.keys }, (_, key) => ({ key, writes: 0 }));
    this.#keys = options.keys;
  }

  next(): RecordedStep[] {
    return Array.from({ length: 1 + this.#rng.below(this.#options.steps) }, () => this.#step());
  }

  /** Transactions that together read every key. */
  finalReads(): RecordedStep[][] {
    const reads: RecordedStep[][] = [];
    for (let key = 0; key < this.#keys; key++)
      (reads[key >> 2] ??= []).push({ isWrite: false, key, values: [] });
    return reads;
  }

  #step(): RecordedStep {
    const slot = this.#live[Math.floor(this.#rng.next() ** 1.3 * this.#live.length)]!;
    const { key } = slot;
    if (this.#rng.chance(0.5)) return { isWrite: false, key, values: [] };
    const value = ++slot.writes;
    if (value === this.#options.writesPerKey) Object.assign(slot, { key: this.#keys++, writes: 0 });
    return { isWrite: true, key, values: [value] };
  }
}
