import type { CheckerResult, CheckerViolation } from './checker.ts';

/** The maximum number of violations of one kind that are kept. Further ones are only counted. */
const KEPT = 10;

/** Collects the counts and the first violations of a check. */
export class Findings {
  readonly #counts: Record<string, number>;
  readonly #violations: CheckerViolation[] = [];
  readonly #allowed: CheckerViolation[] = [];

  /** `shown`: the names of the counts that appear in the result even if they are zero. */
  constructor(...shown: readonly string[]) {
    this.#counts = Object.fromEntries(shown.map((name) => [name, 0]));
  }

  get isViolated(): boolean {
    return this.#violations.length > 0;
  }

  /** Returns the new count. */
  count(name: string, amount = 1): number {
    return (this.#counts[name] = (this.#counts[name] ?? 0) + amount);
  }

  violation(kind: string, violation: CheckerViolation): void {
    if (this.count(kind) <= KEPT) return void this.#violations.push(violation);
    // The final reads find losses in any order. A full list keeps the earliest ones, which give the time of the run's
    // first violation, and the latest ones, which leave the fewest faults as suspects.
    if (violation.at === undefined) return;
    const dated = [...this.#violations, violation].filter(({ at }) => at !== undefined);
    const middle = dated.sort((a, b) => (a.at ?? 0) - (b.at ?? 0))[dated.length >> 1];
    if (dated.length > 2 && middle !== undefined && middle !== violation)
      this.#violations[this.#violations.indexOf(middle)] = violation;
  }

  /** Counts an anomaly that the isolation level allows, and keeps the first of its kind. */
  allow(kind: string, anomaly: CheckerViolation): void {
    if (this.count(kind) === 1) this.#allowed.push(anomaly);
  }

  /** `unknownReason`: why the verdict is `unknown` if nothing was violated. */
  result(unknownReason?: string): CheckerResult {
    const allowed = this.#allowed.length === 0 ? {} : { allowed: this.#allowed };
    const found = { violations: this.#violations, counts: this.#counts, ...allowed };
    if (this.isViolated) return { verdict: 'invalid', ...found };
    return unknownReason === undefined
      ? { verdict: 'valid', ...found }
      : { verdict: 'unknown', reason: unknownReason, ...found };
  }
}
