import type { CheckerResult } from '../../checkers/checker.ts';
import type { Rule, RunStart } from '../../history/run-notes.ts';
import type { RunView } from '../../view/run-view.ts';
import type { CheckReport } from '../results.ts';
import { judgeAssertions } from './assertions.ts';
import { judgeAvailability } from './availability.ts';
import { judgeCrashes, judgeProtocol } from './crashes.ts';
import { judgeExposure } from './exposure.ts';
import { judgeLiveness, unlessGuessed } from './liveness.ts';
import { judgeUpgrade } from './upgrade.ts';

/** Undefined if the rule does not apply to the run. */
type Judge = (view: RunView, run: RunStart, isRejected: boolean) => CheckerResult | undefined;

/** The rules that hold for every workload. */
const RULES: Partial<Record<Rule | 'availability' | 'upgrade', Judge>> = {
  upgrade: judgeUpgrade,
  convergence: (view) =>
    view.comparison.nodes.asked.length > 0 ? view.comparison.result(view.readers()) : undefined,
  liveness: (view, _, isRejected) => unlessGuessed(view, judgeLiveness(view, isRejected)),
  availability: judgeAvailability,
  protocol: judgeProtocol,
  assertions: judgeAssertions,
  crashes: judgeCrashes,
  exposure: judgeExposure,
};

/**
 * The reports of the rules that the test does not waive. A history that does not describe its run gets none,
 * because it may lack the operations that the rules need.
 *
 * - `ofWorkload`: the reports of the rules that the workload checks itself.
 * - `isRejected`: a checker of the workload has found a violation.
 */
export function judgeRules(
  view: RunView,
  ofWorkload: readonly CheckReport[],
  isRejected = false,
): CheckReport[] {
  const { run } = view;
  if (run === undefined) return [];
  const general = Object.entries(RULES).flatMap(([name, judge]) => {
    const isReplaced = name === 'exposure' && ofWorkload.some((report) => report.name === name);
    const result = isReplaced ? undefined : judge(view, run, isRejected);
    return result === undefined ? [] : [{ name, ...result }];
  });
  return [...ofWorkload, ...general].filter(({ name }) => !run.waived.some((rule) => rule === name));
}

/** Whether the history so far violates a rule, whatever follows. */
export function isRuleViolated(view: RunView): boolean {
  return judgeRules(view, []).some(({ verdict }) => verdict === 'invalid');
}
