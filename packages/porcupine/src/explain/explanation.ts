/** Why a partition is invalid: a small set of operations that cannot be ordered, and a description of the violation. */
export interface Explanation {
  /**
   * The kind of violation, such as `stale-read` or `lost-update`. It is `unorderable` if no more specific kind fits.
   */
  readonly kind: string;
  /** What is wrong, in plain words that name the operations. */
  readonly sentence: string;
  /**
   * The ids of the operations, in the order of their calls. They cannot be ordered even if all other operations are
   * *free*: the other reads are ignored, and each other write may take effect any number of times while it was open, or
   * not at all.
   */
  readonly operations: readonly number[];
  /** The operation whose completion made the history impossible. */
  readonly culprit: number;
  /** True if every one of the operations was shown to be needed: freeing it makes an order possible. */
  readonly minimal: boolean;
  /** Whether the operations cannot be ordered even if the others take effect *at any time*. */
  readonly selfContained: boolean;
  /** The longest linearizable prefix of the partition. Missing if a limit was reached before it was found. */
  readonly prefix?: LinearizablePrefix;
}

/** A prefix of a history, and a legal order for it. */
export interface LinearizablePrefix {
  /**
   * The id of the operation whose return is the first event after the prefix. Operations that were still open then
   * count as having an unknown outcome, and operations that were called later are not part of the prefix.
   */
  readonly before: number;
  /** How many operations had returned by then. */
  readonly completed: number;
  /** The ids of the operations, in the order in which they take effect. */
  readonly order: readonly number[];
  /** A description of the state after the last operation of `order`. */
  readonly state: string;
}
