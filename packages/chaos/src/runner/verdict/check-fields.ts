// Fills the fields of `results.json` that each describe one check. The verdict and the reports never read these fields.
import { judgeInvariants, NO_LOG_FINDINGS } from './invariants.ts';
import type { CheckReport, Results } from './results.ts';

/**
 * The findings from which a checker made its report. A report cannot replace them, because it lacks details such as the
 * nodes and the term of a violated invariant.
 */
export type CheckDetails = Partial<Pick<Results, 'invariants' | 'keys'>>;

const NO_MODEL = { verdict: 'valid', violations: [] } as const;

export function checkFields(
  checks: readonly CheckReport[],
  details: readonly CheckDetails[],
): Pick<Results, 'linearizability' | 'invariants' | 'keys'> {
  const fields = {
    linearizability: toLinearizability(checks.find(({ model }) => model !== undefined) ?? NO_MODEL),
    invariants: judgeInvariants(NO_LOG_FINDINGS),
  };
  for (const each of details) Object.assign(fields, each);
  return fields;
}

export function toLinearizability(report: Omit<CheckReport, 'name'>): Results['linearizability'] {
  const { verdict, model = 'none', counts, violations, reason, milliseconds = 0 } = report;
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
