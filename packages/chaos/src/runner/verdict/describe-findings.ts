import type { CheckerResult, CheckerViolation } from '../checkers/checker.ts';
import type { Assumption } from '../history/assumption.ts';
import { hasReason } from '../history/reason.ts';
import type { Results } from './results.ts';

/** A sentence, and the lines that explain it. */
export interface Finding {
  readonly line: string;
  readonly details: readonly string[];
}

/** The sentence of a violation. For an anomaly of transactions, the name and type of the anomaly come first. */
export function describeViolation({ sentence, type, name, violates }: CheckerViolation): string {
  if (violates === undefined || name === undefined) return sentence;
  const isRepeated = type === undefined || type === name.replaceAll(' ', '-');
  return `${name}${isRepeated ? '' : ` (${type})`}: ${sentence}`;
}

/** One sentence for each edge of a cycle. */
export function describeEdges({ cycle = [] }: CheckerViolation): string[] {
  return cycle.map(({ type, sentence }) => `${type}: ${sentence}`);
}

/** The reasons of a run. A reason that describes a cycle comes with the edges of that cycle. */
export function explainReasons(reasons: readonly string[], checks: readonly CheckerResult[]): Finding[] {
  const cycles = checks.flatMap(({ violations }) => violations.filter(({ cycle }) => cycle !== undefined));
  return reasons.map((line) => {
    const violation = cycles.find((one) => line.includes(describeViolation(one)));
    return { line, details: violation === undefined ? [] : describeEdges(violation) };
  });
}

/** What a check of transactions found besides its violations, each with its label. */
export function describeIsolation({
  verdict,
  isolation,
  allowed = [],
}: CheckerResult): (Finding & { readonly label: string })[] {
  const { levels, holds = [], violated = [], mistakes = [] } = isolation ?? {};
  const held = holds.map(
    (level) => `${level} (${levels?.[level] === 'proved' ? 'proved' : 'no violation found'})`,
  );
  const facts = [
    // An inconclusive check proves no level, and the test's mistake is already listed as the reason for its verdict.
    ...(verdict === 'unknown' ? [] : mistakes.map(({ sentence }) => ['Mistake', sentence])),
    ...(verdict === 'unknown' || held.length === 0 ? [] : [['Holds', held.join(', ')]]),
    ...(violated.length === 0 ? [] : [['Violated', `${violated.join(', ')}, and all stronger levels`]]),
  ];
  return [
    ...facts.map(([label = '', line = '']) => ({ label, line, details: [] })),
    ...allowed.map((one) => ({
      label: 'Allowed',
      line: describeViolation(one),
      details: describeEdges(one),
    })),
  ];
}

/**
 * The open questions to print beside the reasons. If they have made the run inconclusive, they are among the reasons.
 * Beside a violation, a missing declaration would look like its remedy.
 */
export function assumedIn({ assumptions = [], causes, verdict }: Results): readonly Assumption[] {
  if (hasReason(causes, 'assumption')) return [];
  return assumptions.filter(({ code }) => verdict !== 'invalid' || !code.startsWith('undeclared_'));
}
