/** Why a run is not valid. `docs/concepts/how-a-run-works.md#when-the-verdict-is-unknown` has the remedy for each code. */
export const REASON_CODES = [
  'violation',
  'too_few_operations',
  'fault_without_effect',
  'partition_without_effect',
  'not_recovered',
  'undecided',
  'interrupted',
  'truncated',
  'doubtful_start',
  'unsettled',
  // Only stored runs have this code, and no other code would keep their verdicts.
  'reused_test',
  'altered_system',
  'flooded',
  'run_failed',
  'assumption',
] as const;

export type ReasonCode = (typeof REASON_CODES)[number];

export interface Reason {
  readonly code: ReasonCode;
  readonly message: string;
}

export const INTERRUPTED: Reason = { code: 'interrupted', message: 'the run was interrupted' };

export const TRUNCATED: Reason = {
  code: 'truncated',
  message: 'the history is truncated: some of its events are missing',
};

export function hasReason(reasons: readonly Reason[] | undefined, code: ReasonCode): boolean {
  return reasons?.some((reason) => reason.code === code) === true;
}
