import type { Results } from '../../../packages/chaos/src/runner/verdict/results.ts';
import type { Anomaly } from './findings.ts';

/** Looks only at the workload's checkers: a crash or a lack of liveness is not the published finding. */
export function shows({ checks = [], linearizability }: Results, anomaly: Anomaly): boolean {
  if (anomaly === 'nonlinearizable') return linearizability.verdict === 'invalid';
  const failed = checks.filter(({ verdict }) => verdict === 'invalid');
  if (anomaly === 'isolation') return failed.some(({ isolation }) => isolation !== undefined);
  return failed.some(({ counts }) => (counts?.[anomaly] ?? 0) > 0);
}
