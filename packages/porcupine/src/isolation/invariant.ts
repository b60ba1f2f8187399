/** Throws if the checker itself has a bug, because a crash is better than an unreliable verdict. */
export function invariant(condition: boolean, what: string): asserts condition {
  if (!condition) throw new Error(`internal error in the isolation checker: expected ${what}`);
}
