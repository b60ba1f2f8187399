/**
 * The things that the runner may have to infer. `docs/reference/chaos-verdicts.md` lists, for each, the declaration
 * that makes the inference unnecessary.
 */
export const ASSUMPTION_CODES = [
  'late_work',
  'unseen_work',
  'partial_clocks',
  'undeclared_refusals',
  'without_outages',
  'without_aid',
  'late_set_up',
] as const;

/**
 * Something that the runner inferred because the test did not declare it. The verdict `valid` holds only if the
 * assumption is true.
 */
export interface Assumption {
  readonly code: (typeof ASSUMPTION_CODES)[number];
  /** What the runner saw, and how it interpreted that. */
  readonly message: string;
  /** What the test can declare so that the assumption is not needed. */
  readonly remedy: string;
}

export function describeAssumption({ message, remedy }: Assumption): string {
  return `${message} ${remedy}`;
}
