/** The check that failed, as named in the summary of a run. */
export type KeysCheck = 'transactions' | 'watches' | 'leases' | 'locks';

export interface KeysViolation {
  readonly check: KeysCheck;
  /** One sentence that describes the contradiction. */
  readonly sentence: string;
  /** History indices of the invocations that it is about. */
  readonly operations: readonly number[];
}
