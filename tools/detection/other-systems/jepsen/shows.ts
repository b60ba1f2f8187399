import type { Results } from '../../../../packages/chaos/src/runner/verdict/results.ts';
import type { Anomaly } from './findings.ts';

/** Looks only for the published finding: a crash or a lack of liveness does not count as a loss. */
export function shows({ checks, rules = [] }: Results, anomaly: Anomaly): boolean {
  if (anomaly === 'unavailable')
    return rules.some(({ name, verdict }) => name === 'liveness' && verdict === 'invalid');
  const failed = checks.filter(({ verdict }) => verdict === 'invalid');
  if (anomaly === 'nonlinearizable') return failed.some(({ model }) => model !== undefined);
  if (anomaly === 'isolation') return failed.some(({ isolation }) => isolation !== undefined);
  return failed.some(({ counts }) => (counts?.[anomaly] ?? 0) > 0);
}
