// The checkers that need more than a single pass over the events, because they read the whole history or the nodes'
// logs. Their reports count towards the verdict like any other reports.
import type { HistoryEvent } from '../history/event.ts';
import type { FinalState } from '../history/run-notes.ts';
import type { RunView } from '../view/run-view.ts';
import { judgeInvariants, NO_LOG_FINDINGS, type LogFindings } from './invariants.ts';
import type { CheckReport, Results } from './results.ts';
import { countElections } from './timeline.ts';

export type RunChecker = (run: { readonly history: Iterable<HistoryEvent>; readonly view: RunView }) => {
  readonly reports: readonly CheckReport[];
  /** Set by a checker that has seen the elections in the nodes' logs. */
  readonly fields?: Pick<Results, 'elections' | 'terms'>;
};

export interface NodeFindings {
  /** Missing if the logs were not checked. */
  readonly logs?: LogFindings | undefined;
  /** Whether the nodes must have logged events; otherwise nothing is concluded from their silence. */
  readonly hasRaftLogs?: boolean;
  /** The final state of the cluster, if it is known. */
  readonly ending?: FinalState | undefined;
}

export function invariantsChecker({
  logs = NO_LOG_FINDINGS,
  hasRaftLogs = false,
  ending,
}: NodeFindings): RunChecker {
  return ({ view }) => {
    const report = judgeInvariants(logs, ending);
    return {
      reports: hasRaftLogs || report.verdict === 'invalid' ? [report] : [],
      fields: countElections(logs, view.leaderTerms),
    };
  };
}
