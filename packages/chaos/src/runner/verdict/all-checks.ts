// Every check of a run produces a `CheckReport`, from which the verdict and all reports are made.
import type { CheckReport, Results } from './results.ts';

/** The name of the check of the nodes' logs and final states. */
export const INVARIANTS = 'invariants';

/** The rules that judge whether a system serves. All other checks judge what it answers. */
export const SERVICE_RULES: readonly string[] = ['liveness', 'availability', 'crashes', 'upgrade'];

export function allChecks({ checks, rules = [] }: Results): CheckReport[] {
  return [...checks, ...rules];
}

export function hasWrongAnswer({ checks, rules = [] }: Results): boolean {
  const ofData = [...checks, ...rules.filter(({ name }) => !SERVICE_RULES.includes(name))];
  return ofData.some(({ verdict }) => verdict === 'invalid');
}

/** The figures of a check, such as `1200 acknowledged, 3 lost`. */
export function describeCounts({ counts = {} }: CheckReport): string {
  return Object.entries(counts)
    .map(([name, count]) => `${count} ${name}`)
    .join(', ');
}
