import type { CheckReport, ExperimentRecord, Results } from './results.ts';

/** Every check of a run in one form: those of the workload, of the rules, of ordered keys, and of the nodes' logs. */
export function allChecks(experiment: ExperimentRecord, results: Results): CheckReport[] {
  const { keys, invariants } = results;
  const checks = [...workloadChecks(results), ...(results.rules ?? [])];
  if (keys !== undefined) {
    const { verdict, reason, operations, revisions } = keys;
    checks.push({
      ...{ name: 'ordered keys', verdict, counts: { operations, revisions } },
      ...(reason === undefined ? {} : { reason }),
      violations: keys.violations.map(({ check, sentence, operations: indices }) => ({
        sentence: `wrong ${check}: ${sentence}.`,
        operations: indices,
      })),
    });
  }
  if (experiment.hasRaftLogs !== false || invariants.verdict === 'invalid')
    checks.push({
      name: INVARIANTS,
      verdict: invariants.verdict,
      ...(invariants.verdict === 'unknown' ? { reason: 'no node logged any Raft events' } : {}),
      violations: invariants.violations.map(({ invariant, sentence }) => ({
        sentence: `${invariant}: ${sentence}`,
      })),
    });
  return checks;
}

/** The name of the check of the nodes' logs and final states. */
export const INVARIANTS = 'invariants';

/** The checks of the workload. Older results have only `linearizability`. */
export function workloadChecks({ checks, linearizability, keys }: Results): readonly CheckReport[] {
  const { anomalies, operations, ...rest } = linearizability;
  const all = checks ?? [{ name: 'linearizable', ...rest, violations: anomalies, counts: { operations } }];
  // A run of ordered keys alone has no single-key operations.
  return keys !== undefined && operations === 0 ? all.filter(({ model }) => model === undefined) : all;
}

/** The figures of a check, such as `1200 acknowledged, 3 lost`. */
export function describeCounts({ counts = {} }: CheckReport): string {
  return Object.entries(counts)
    .map(([name, count]) => `${count} ${name}`)
    .join(', ');
}
