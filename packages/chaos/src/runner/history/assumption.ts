/**
 * The questions that only the user can answer. `docs/concepts/how-a-run-works.md#verdicts-of-a-chaos-run` lists the declaration that answers
 * each. `without_outages` and `late_set_up` occur only in stored runs of earlier releases.
 */
export const ASSUMPTION_CODES = [
  'late_work',
  'unseen_work',
  'partial_clocks',
  'undeclared_refusals',
  'without_outages',
  'without_aid',
  'late_set_up',
  'undeclared_tolerance',
  'undeclared_standby',
  'undeclared_reads',
] as const;

/**
 * A question that a run has raised, and that its test does not answer. It makes the run inconclusive. With
 * `strict: false`, the runner assumes the answer that favours the system instead.
 */
export interface Assumption {
  readonly code: (typeof ASSUMPTION_CODES)[number];
  /** What the runner saw, and what it cannot tell. */
  readonly message: string;
  /** What the test can declare to answer the question. */
  readonly remedy: string;
  /** @internal The violations that the runner itself may have caused. A run that has only these is inconclusive. */
  readonly excuses?: 'an outage' | 'any violation' | undefined;
}

export function describeAssumption({ message, remedy }: Assumption): string {
  return `${message} ${remedy}`;
}
