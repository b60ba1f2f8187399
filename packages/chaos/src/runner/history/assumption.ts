// If a test is silent, the runner infers the following facts. An inference alone never makes a run INVALID, so each
// item says what the runner must observe as well. Where an inference would make a run VALID, the run is UNKNOWN with an
// open question. Paths are relative to `runner`.
//
// - The result `false` or `null` is a refusal (`view/refusals.ts`). A test declares it with `refusals`. INVALID needs
//   writes through the same node that keep failing, although they did not fail before the faults.
// - A test's own checker keeps state between calls (`run/load/settle.ts`). A test declares it with `done`,
//   `convergenceMs`. INVALID needs a rejection that the checker repeats, or unchanged final results.
// - A final operation removes what it returns, as when it drains a queue (`run/load/settle.ts`). A test declares it
//   with `reads`, `convergenceMs`. INVALID needs the checker's rejection of the operation's first, unchanged result.
// - The result of a final read holds nothing but data, so all nodes must agree on it (`view/comparison.ts`). A test
//   declares it with `results`. INVALID needs nodes that return different plain values; different objects give only
//   UNKNOWN.
// - The system is an application, and which service needs which (`nemesis/planning/services-of.ts`). A test declares it
//   with roles, `depends_on`. INVALID needs writes that fail, or jobs that are not done, after a fault.
// - Which compose service prepares the system, and to which port the clients connect. A test declares it with
//   `setUpServices`, `port`. INVALID needs a violation in a run in which the preparation finished before the workload
//   began.
// - Which node leads, in a program written for Maelstrom. INVALID needs a violation; the guessed leader is used only as
//   a target for faults.
// - What a test's own fault does (`nemesis/playing/effect-watch.ts`). A test declares it with `effects`. INVALID needs
//   an outage, in a test that declares with `tolerates` how many nodes may fail.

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
