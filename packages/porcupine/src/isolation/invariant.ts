/** Ends the check where the checker itself is wrong: a crash is better than a verdict that it cannot stand by. */
export function invariant(condition: boolean, what: string): asserts condition {
  if (!condition) throw new Error(`internal error in the isolation checker: expected ${what}`);
}
