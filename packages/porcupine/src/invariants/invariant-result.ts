import type { Verdict } from '../result.ts';

/** The first example of one way in which reads break an invariant. */
export interface InvariantViolation {
  readonly type:
    'unexpected-key' | 'missing-account' | 'nil-balance' | 'wrong-total' | 'negative-value' | 'long-fork';
  /** Its common name, such as `negative balance`. */
  readonly name: string;
  readonly sentence: string;
  /**
   * The ids of the reads. An id is the index of the read's invocation, or of its completion if there is no invocation.
   */
  readonly operations: readonly number[];
  /** How many reads show this kind of violation. */
  readonly count: number;
}

/** Whether the reads in a history satisfy the invariant of the workload. */
export interface InvariantResult {
  readonly verdict: Verdict;
  /** Why the verdict is `unknown`: no read found anything, or a key of the `long-fork` workload had several values. */
  readonly reason?: 'no-reads' | 'multiple-writes';
  readonly model: 'bank' | 'long-fork';
  /** How many reads are `ok`. */
  readonly reads: number;
  /** For the `bank` model: the expected sum of the balances. */
  readonly total?: number;
  readonly anomalies: readonly InvariantViolation[];
}
