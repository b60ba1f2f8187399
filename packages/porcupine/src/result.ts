import type { Explanation } from './explain/explanation.ts';
import type { Method } from './fast/fast-path.ts';
import type { PartitionKey } from './model.ts';
import type { Operation } from './operation.ts';

export type Verdict = 'valid' | 'invalid' | 'unknown';

/**
 * Why there is no verdict: a limit was reached, the check was aborted, or it stopped because another partition
 * had been found invalid already. Only the commands answer `no-success`: no operation of the history succeeded.
 */
export type UnknownReason = 'time' | 'memory' | 'aborted' | 'stopped' | 'no-success';

/** An order of some operations that respects time and the model. */
export interface PartialLinearization {
  /** Ids, in the order in which the operations take effect. */
  readonly order: readonly number[];
  /** A description of the state after the last operation of `order`. */
  readonly state: string;
  /**
   * Ids of the completed operations that real time allows to come next, but the model does not. Empty if there was not
   * enough time to extend the order that far.
   */
  readonly blocked: readonly number[];
}

export interface PartitionResult<I, O> {
  readonly key: PartitionKey;
  readonly verdict: Verdict;
  /** Why there is no verdict. Present only if the verdict is `unknown`. */
  readonly reason?: UnknownReason;
  /** The method that produced the verdict, or that was tried. */
  readonly method: Method;
  readonly operations: readonly Operation<I, O>[];
  /** With the verdict `valid`: ids in the order found. Optional operations that are not in it did not happen. */
  readonly linearization?: readonly number[];
  /**
   * If the verdict is not `valid`: the longest legal order that the search found. A fast path finds no such order, so
   * in that case it is computed together with the explanation.
   */
  readonly longestPartial?: PartialLinearization;
  /** Present if the verdict is `invalid`, unless the option `explain` is false. */
  readonly explanation?: Explanation;
  /** With the verdict `invalid`, if the model's `step` was seen to change its state. The verdict may be false then. */
  readonly warning?: string;
}

/** The progress of a check. */
export interface Progress {
  readonly partitions: number;
  /** How many of them are done, with a verdict or without. */
  readonly done: number;
  readonly operations: number;
  /** How many of them are in partitions that are done. */
  readonly operationsDone: number;
  /** How many partitions were found invalid. */
  readonly invalid: number;
  /** Steps of the search so far. */
  readonly steps: number;
  /** The search's own estimate of the bytes that it holds. */
  readonly bytes: number;
  /** Milliseconds since the start. */
  readonly elapsed: number;
}

export interface CheckStats {
  readonly operations: number;
  /** How many of them are optional. */
  readonly optional: number;
  /** Steps of the search, explanations not counted. */
  readonly steps: number;
  /** Configurations remembered, over all partitions. */
  readonly configurations: number;
  /** The search's own estimate of the most bytes that it held at once. */
  readonly peakBytes: number;
  /** Milliseconds, explanations included. */
  readonly elapsed: number;
}

export interface CheckResult<I, O> {
  readonly verdict: Verdict;
  /** Why there is no verdict. Present only if the verdict is `unknown`. */
  readonly reason?: UnknownReason;
  readonly partitions: readonly PartitionResult<I, O>[];
  readonly stats: CheckStats;
}
