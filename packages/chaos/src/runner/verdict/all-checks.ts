// Every check of a run produces a `CheckReport`, from which the verdict and all reports are made. Three fields of
// `results.json` are older than that type and keep their own format: `linearizability`, `keys` and `invariants`. This
// file converts between the two formats.
import { keysChecks } from './keys-results.ts';
import type { CheckReport, ExperimentRecord, Results } from './results.ts';

/** Every check of a run: the checks of the workload, of the rules, of ordered keys, and of the invariants. */
export function allChecks({ hasRaftLogs = true }: ExperimentRecord, results: Results): CheckReport[] {
  return [
    ...workloadChecks(results),
    ...(results.rules ?? []),
    ...keysChecks(results.keys),
    ...invariantChecks(results, hasRaftLogs),
  ];
}

/** The rules that judge whether a system serves. All other checks judge what it answers. */
export const SERVICE_RULES: readonly string[] = ['liveness', 'availability', 'crashes'];

export function hasWrongAnswer({ checks = [], rules = [], keys, invariants }: Results): boolean {
  const ofData = [...checks, ...rules.filter(({ name }) => !SERVICE_RULES.includes(name)), keys, invariants];
  return ofData.some((report) => report?.verdict === 'invalid');
}

/** The report on the invariants. If the system is not expected to log Raft events, only a violation is reported. */
export function invariantChecks(
  { invariants }: Pick<Results, 'invariants'>,
  hasRaftLogs: boolean,
): CheckReport[] {
  const { verdict } = invariants;
  if (!hasRaftLogs && verdict !== 'invalid') return [];
  const violations = invariants.violations.map(({ invariant, sentence }) => ({
    sentence: `violated invariant (${invariant}): ${sentence}`,
  }));
  return [
    {
      name: INVARIANTS,
      verdict,
      ...(verdict === 'unknown' ? { reason: 'no node logged any Raft events' } : {}),
      violations,
    },
  ];
}

/** The name of the check of the nodes' logs and final states. */
export const INVARIANTS = 'invariants';

/** The checks of the workload. Older results have only `linearizability`. */
export function workloadChecks({ checks, linearizability, keys }: Results): readonly CheckReport[] {
  const { anomalies, operations, ...rest } = linearizability;
  const all = checks ?? [{ name: 'linearizable', ...rest, violations: anomalies, counts: { operations } }];
  // A run that uses only ordered keys has no single-key operations.
  return keys !== undefined && operations === 0 ? all.filter(({ model }) => model === undefined) : all;
}

/** The result of a linearizability checker, in the form that `results.json` stores. */
export function toLinearizability({
  model = 'none',
  verdict,
  violations,
  reason,
  counts,
  milliseconds = 0,
}: Omit<CheckReport, 'name'>): Results['linearizability'] {
  return {
    verdict,
    model,
    operations: counts?.['operations'] ?? 0,
    anomalies: violations.map(({ key = '', sentence, operations = [], minimal = false }) => ({
      key,
      sentence,
      operations,
      minimal,
    })),
    ...(reason === undefined ? {} : { reason }),
    milliseconds,
  };
}

/** The figures of a check, such as `1200 acknowledged, 3 lost`. */
export function describeCounts({ counts = {} }: CheckReport): string {
  return Object.entries(counts)
    .map(([name, count]) => `${count} ${name}`)
    .join(', ');
}
