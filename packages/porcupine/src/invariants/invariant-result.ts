import type { Verdict } from '../result.ts';

/** The first example of one way in which reads break an invariant. */
export interface InvariantViolation {
  readonly type:
    'unexpected-key' | 'missing-account' | 'nil-balance' | 'wrong-total' | 'negative-value' | 'long-fork';
  /** Its common name, such as `negative balance`. */
  readonly name: string;
  readonly sentence: string;
  /** The ids of the reads: the indices of their invocations, or of their completions if they have none. */
  readonly operations: readonly number[];
  /** How many reads show this kind. */
  readonly count: number;
}

/** Whether the reads of a history keep the invariant of its workload. */
export interface InvariantResult {
  readonly verdict: Verdict;
  /** With `unknown`: no read found anything, or a key of `long-fork` had several values. */
  readonly reason?: 'no-reads' | 'multiple-writes';
  readonly model: 'bank' | 'long-fork';
  /** How many reads are `ok`. */
  readonly reads: number;
  /** Of `bank`: what the balances must add up to. */
  readonly total?: number;
  readonly anomalies: readonly InvariantViolation[];
}
