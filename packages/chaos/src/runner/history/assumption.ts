/** What the runner may have to infer. `docs/reference/chaos-verdicts.md` has the declaration that removes each. */
export const ASSUMPTION_CODES = [
  'late_work',
  'unseen_work',
  'undeclared_refusals',
  'without_outages',
  'without_aid',
  'late_set_up',
] as const;

/** Something that the runner inferred because the test did not declare it. A valid verdict holds only if it is true. */
export interface Assumption {
  readonly code: (typeof ASSUMPTION_CODES)[number];
  /** What the runner saw, and how it interpreted that. */
  readonly message: string;
  /** The declaration that removes it. */
  readonly remedy: string;
}

export function describeAssumption({ message, remedy }: Assumption): string {
  return `${message} ${remedy}`;
}
