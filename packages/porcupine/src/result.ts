import type { Explanation } from './explain/explanation.ts';
import type { Method } from './fast/fast-path.ts';
import type { PartitionKey } from './model.ts';
import type { Operation } from './operation.ts';

export type Verdict = 'valid' | 'invalid' | 'unknown';

/**
 * Why there is no verdict: a limit was reached, the check was aborted, or it stopped because another partition had
 * already been found invalid. `no-success` means that no operation in the history succeeded, so it proves nothing.
 */
export type UnknownReason = 'time' | 'memory' | 'aborted' | 'stopped' | 'no-success';

/** An order of some of the operations that is consistent with real time and with the model. */
export interface PartialLinearization {
  /** Ids, in the order in which the operations take effect. */
  readonly order: readonly number[];
  /** A description of the state after the last operation of `order`. */
  readonly state: string;
  /**
   * The ids of the completed operations that could come next in real time, but that the model does not allow. Empty if
   * there was not enough time to extend the order until it was blocked.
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
  /**
   * If the verdict is `valid`: the ids of the operations, in the order that was found. An optional operation that is
   * not listed is taken not to have happened.
   */
  readonly linearization?: readonly number[];
  /**
   * If the verdict is not `valid`: the longest legal order that the search found. A fast path finds no such order, so
   * in that case it is computed together with the explanation.
   */
  readonly longestPartial?: PartialLinearization;
  /** Present if the verdict is `invalid`, unless the option `explain` is false. */
  readonly explanation?: Explanation;
}

/** The progress of a check. */
export interface Progress {
  readonly partitions: number;
  /** The number of partitions that are done, with or without a verdict. */
  readonly done: number;
  readonly operations: number;
  /** The number of operations in partitions that are done. */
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
  /** The number of optional operations. */
  readonly optional: number;
  /** The number of search steps, not counting the steps for explanations. */
  readonly steps: number;
  /** The number of configurations that the search stored, summed over all partitions. */
  readonly configurations: number;
  /** The search's own estimate of its peak memory use, in bytes. */
  readonly peakBytes: number;
  /** The duration of the check in milliseconds, including explanations. */
  readonly elapsed: number;
}

export interface CheckResult<I, O> {
  readonly verdict: Verdict;
  /** Why there is no verdict. Present only if the verdict is `unknown`. */
  readonly reason?: UnknownReason;
  readonly partitions: readonly PartitionResult<I, O>[];
  readonly stats: CheckStats;
}
