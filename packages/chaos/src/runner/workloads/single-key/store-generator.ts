import type { Completion, Invocation } from '../../history/recorder.ts';

export interface StoreGeneratorOptions {
  readonly seed: number;
  /** The prefix of the workload's keys. Default: one letter per workload. */
  readonly prefix?: string;
  /** How many keys are in use at a time. */
  readonly keys?: number;
  /** A key is retired after this many operations, so that its history stays short. */
  readonly operationsPerKey?: number;
  /** A key is retired after this many indeterminate writes. Default: no limit. */
  readonly indeterminatePerKey?: number;
  /** The chance that an operation gets the same key as the previous one. Default 0. */
  readonly repeatChance?: number;
  /** For `register`: the chance that a compare-and-set expects the value that was written last. Default 0. */
  readonly matchChance?: number;
}

/** The generator of `kv` or `register`, which the simulator calls directly. A run reaches it through `storeSource`. */
export interface StoreGenerator {
  /** The next operation of `process`, determined by the seed and the order of the calls. */
  next(process: number): Invocation;
  /** Lets the workload learn from a completion. */
  observe(process: number, invocation: Invocation, completion: Completion): void;
  /** @internal The key gets no further operation. */
  retire?(key: string): void;
  /** A read of every key that was ever touched. */
  finalReads(): Invocation[];
}
