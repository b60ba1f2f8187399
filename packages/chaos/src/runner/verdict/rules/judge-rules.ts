import type { CheckerResult } from '../../checkers/checker.ts';
import type { Rule } from '../../history/run-notes.ts';
import type { HistoryTally } from '../history-tally.ts';
import type { CheckReport, Results } from '../results.ts';
import { findCrashes, judgeCrashes } from './crashes.ts';
import { describeExposure, judgeExposure } from './exposure.ts';

/**
 * Judges a run by the rules that hold for every workload. `ofWorkload`: the reports of the workload's own part in them.
 * A history of an older release does not describe its run, and lacks the operations that the rules need.
 */
export function judgeRules(
  tally: HistoryTally,
  facts: Pick<Results, 'faults' | 'reigns'>,
  ofWorkload: readonly CheckReport[],
): Pick<Results, 'rules' | 'waived' | 'crashes' | 'exposure'> {
  const { run, liveness, comparison } = tally;
  if (run === undefined) return {};
  const crashes = findCrashes(tally.nemesisEvents);
  const general: Partial<Record<Rule, CheckerResult | false>> = {
    convergence: comparison.nodes.asked.length > 0 && comparison.result(tally.readers()),
    // A run that ended early has not waited for the recovery.
    liveness: liveness.quietUntil !== undefined && liveness.result(tally.writers()),
    crashes: judgeCrashes(crashes),
    exposure:
      facts.faults.installed > 0 &&
      !ofWorkload.some(({ name }) => name === 'exposure') &&
      judgeExposure(tally, facts),
  };
  const rules = [
    ...ofWorkload,
    ...Object.entries(general).flatMap(([name, result]) => (result === false ? [] : [{ name, ...result }])),
  ].filter(({ name }) => !run.waived.some((rule) => rule === name));
  return { rules, waived: run.waived, crashes, exposure: describeExposure(run, tally, facts, rules) };
}
