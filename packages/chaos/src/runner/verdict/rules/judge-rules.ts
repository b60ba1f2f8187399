import type { CheckerResult, CheckerViolation } from '../../checkers/checker.ts';
import { hasEffect } from '../../compat/stored/fault-names.ts';
import { reachesMajority } from '../../history/effects.ts';
import type { Rule, RunStart } from '../../history/run-notes.ts';
import type { HistoryTally } from '../history-tally.ts';
import type { CheckReport, Results } from '../results.ts';
import { findFaults } from '../timeline.ts';
import { findOutages, findShortfall } from './availability.ts';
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
  mayNeedOperator: boolean,
): Pick<Results, 'rules' | 'waived' | 'crashes' | 'exits' | 'exposure'> {
  const { run, liveness, comparison } = tally;
  if (run === undefined) return {};
  const crashes = findCrashes(tally.nemesisEvents);
  const mistakes = findCrashes(tally.nemesisEvents, 'protocol');
  const { windows } = facts.faults;
  // A server that waits for an operator may refuse to start.
  const excusedFrom =
    mayNeedOperator && mayWaitForOperator(windows, run.nodes) ? startOfLatestOutage(windows) : Infinity;
  // A node that is slow to catch up may still answer the final reads.
  const isCompared = tally.phases.has('last look') && comparison.nodes.asked.length > 0;
  const general: Partial<Record<Rule | 'availability', CheckerResult | false>> = {
    convergence: comparison.nodes.asked.length > 0 && comparison.result(tally.readers()),
    // A run that ended early has not waited for the recovery.
    liveness:
      liveness.quietUntil !== undefined &&
      liveness.result(tally.writers(), isCompared ? tally.silentReaders() : []),
    availability: judgeAvailability(run, tally, facts.faults),
    protocol:
      mistakes.length > 0 && resultOf(mistakes.map(({ description }) => ({ sentence: `${description}.` }))),
    crashes: judgeCrashes(crashes.filter(({ time }) => time < excusedFrom)),
    exposure:
      facts.faults.installed > 0 &&
      !ofWorkload.some(({ name }) => name === 'exposure') &&
      judgeExposure(tally, facts),
  };
  const rules = [
    ...ofWorkload,
    ...Object.entries(general).flatMap(([name, result]) => (result === false ? [] : [{ name, ...result }])),
  ].filter(({ name }) => !run.waived.some((rule) => rule === name));
  return {
    rules,
    waived: run.waived,
    crashes,
    exits: findCrashes(tally.nemesisEvents, 'exit'),
    exposure: describeExposure(run, tally, facts, rules),
  };
}

function resultOf(violations: readonly CheckerViolation[]): CheckerResult {
  return { verdict: violations.length > 0 ? 'invalid' : 'valid', violations };
}

/** False if the test promises no availability. The share of operations is known only at the end of a whole run. */
function judgeAvailability(
  run: RunStart,
  tally: HistoryTally,
  faults: Results['faults'],
): CheckerResult | false {
  const mustServe = (run.tolerates ?? 0) > 0 && !run.waived.includes('liveness');
  const share = tally.phases.has('last look') ? run.availability : undefined;
  if (!mustServe && share === undefined) return false;
  return resultOf([
    ...(mustServe ? findOutages(run, tally.availability, faults) : []),
    ...findShortfall(share ?? 0, tally.operations(), tally.availability),
  ]);
}

/** Says so if only rules that the system's own tool does not have stand between the run and a valid verdict. */
export function remarkOnStricterRules({ run }: HistoryTally, reports: readonly CheckReport[]): string[] {
  const { tool, rules = [] } = run?.stricterThan ?? {};
  const isStricter = ({ name }: CheckReport): boolean => rules.some((rule) => rule === name);
  const worst = reports.some(({ verdict }) => verdict === 'invalid') ? 'invalid' : 'unknown';
  const failed = reports.filter(({ verdict }) => verdict === worst);
  if (failed.length === 0 || !failed.every(isStricter)) return [];
  const names = failed.map(({ name }) => name);
  const subject = names.length === 1 ? `The rule ${names.join()} is` : `The rules ${names.join(' and ')} are`;
  return [
    `${subject} stricter than ${tool}. To leave that out, add --waive ${[...(run?.waived ?? []), ...names].join()}.`,
  ];
}

/** Whether the latest outage may be one after which the system waits for an operator. One that has come back from a total outage before does not wait. */
export function mayWaitForOperator(windows: Results['faults']['windows'], nodes: readonly string[]): boolean {
  const from = startOfLatestOutage(windows);
  const hasComeBack = windows.some(
    (fault) =>
      fault.from < from && fault.status === 'installed' && hasEffect(fault, 'stops') && fault.reach === 'all',
  );
  return !hasComeBack && nodes.length > 1;
}

function startOfLatestOutage(windows: Results['faults']['windows']): number {
  return windows.findLast(reachesMajority)?.from ?? Infinity;
}

/** Whether the history so far violates a rule, whatever follows. */
export function isRuleViolated(tally: HistoryTally): boolean {
  const faults = findFaults(tally.nemesisEvents);
  const outage = faults.windows.findLast(reachesMajority);
  const mayNeedOperator =
    !tally.phases.has('quiet') && tally.availability.servedAt < (outage?.to ?? Infinity);
  const { rules = [] } = judgeRules(tally, { faults, reigns: [] }, [], mayNeedOperator);
  return rules.some(({ verdict }) => verdict === 'invalid');
}
