// The checkers that need more than a single pass over the events, because they read the whole history or the nodes'
// logs. Their reports count towards the verdict like any other reports.
import type { HistoryEvent } from '../history/event.ts';
import type { FinalState } from '../history/run-notes.ts';
import type { RunView } from '../view/run-view.ts';
import type { CheckDetails } from './check-fields.ts';
import { judgeInvariants, NO_LOG_FINDINGS, reportOnInvariants, type LogFindings } from './invariants.ts';
import type { CheckReport, Results } from './results.ts';
import { countElections } from './timeline.ts';

export type RunChecker = (run: { readonly history: Iterable<HistoryEvent>; readonly view: RunView }) => {
  readonly reports: readonly CheckReport[];
  readonly details?: CheckDetails;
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
    const invariants = judgeInvariants(logs, ending);
    return {
      reports: hasRaftLogs || invariants.verdict === 'invalid' ? [reportOnInvariants(invariants)] : [],
      details: { invariants },
      fields: countElections(logs, view.leaderTerms),
    };
  };
}
