// The field `keys` of `results.json`, which the check in `seaworthy/ordered-keys` fills.

/** The check that failed, as named in the summary of a run. */
export type KeysCheck = 'transactions' | 'watches' | 'leases' | 'locks';

export interface KeysViolation {
  readonly check: KeysCheck;
  /** One sentence that describes the contradiction. */
  readonly sentence: string;
  /** The history indexes of the invocations that the violation concerns. */
  readonly operations: readonly number[];
}

export interface KeysResults {
  readonly verdict: 'valid' | 'invalid' | 'unknown';
  /** The reason, if the verdict is `unknown`. */
  readonly reason?: string;
  /** Operations on ordered keys that were answered. */
  readonly operations: number;
  /** Revisions that changed any of these keys. */
  readonly revisions: number;
  readonly watches: number;
  /** Revisions created by the end of a lease. */
  readonly leaseEnds: number;
  readonly violations: readonly KeysViolation[];
}
