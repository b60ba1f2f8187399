// The checkers that need more than one pass over the events: the whole history, or the nodes' logs. The verdict takes their
// reports like any others. Each also fills the fields that `results.json` has for it.
import { hasEffect } from '../compat/stored/fault-names.ts';
import type { HistoryEvent } from '../history/event.ts';
import type { FinalState } from '../history/run-notes.ts';
import { checkKeysIn } from '../workloads/ordered-keys/checker/check-keys.ts';
import type { Clocks } from '../workloads/ordered-keys/checker/leases.ts';
import { invariantChecks, keysChecks } from './all-checks.ts';
import type { RunView } from '../view/run-view.ts';
import { judgeInvariants, NO_LOG_FINDINGS, type LogFindings } from './invariants.ts';
import type { CheckReport, Results } from './results.ts';
import { countElections } from './timeline.ts';

export type RunChecker = (run: { readonly history: Iterable<HistoryEvent>; readonly view: RunView }) => {
  readonly reports: readonly CheckReport[];
  readonly fields: Partial<Results>;
};

export const orderedKeysChecker: RunChecker = ({ history, view }) => {
  // By default, servers compact revisions older than five minutes.
  const mayHaveCompacted = view.last.time > 240e9;
  const keys = checkKeysIn(history, { clocks: clocksIn(view), mayHaveCompacted });
  const fields = keys === null ? {} : { keys };
  return { reports: keysChecks(fields), fields };
};

export interface NodeFindings {
  /** Missing if the logs were not checked. */
  readonly logs?: LogFindings | undefined;
  /** Whether the nodes must have logged events; otherwise nothing is concluded from their silence. */
  readonly hasRaftLogs?: boolean;
  /** How the cluster was left, where that is known. */
  readonly ending?: FinalState | undefined;
}

export function invariantsChecker({
  logs = NO_LOG_FINDINGS,
  hasRaftLogs = false,
  ending,
}: NodeFindings): RunChecker {
  return ({ view }) => {
    const fields = { invariants: judgeInvariants(logs, ending), ...countElections(logs, view.leaderTerms) };
    return { reports: invariantChecks(fields, hasRaftLogs), fields };
  };
}

/** A fault is recorded only once its effect is observed, so it may have begun this much earlier. */
const NOTICED_NS = 5e9;

/** How far the clocks of a run can be trusted. */
function clocksIn({ faults: { all } }: RunView): Clocks {
  const held = all.filter(({ status }) => status !== 'skipped');
  const faults = held
    .filter((fault) => hasEffect(fault, 'moves-clocks'))
    .map(({ from, to }) => ({ from: from - NOTICED_NS, to: to ?? Infinity }));
  return { rate: 1.05, faults, healedAt: Math.max(0, ...held.map(({ to }) => to ?? Infinity)) };
}
