import type { HistoryEvent } from '../../runner/history/event.ts';
import { readTroubles } from '../../runner/history/troubles.ts';
import { upgradeTroubles } from '../../runner/history/upgrade.ts';
import { checkRecordedRun } from '../../runner/verdict/check-run.ts';
import type { RunRequirements } from '../../runner/verdict/efficacy.ts';
import type { LinearizabilityOptions, ModelName } from '../../runner/verdict/linearizability.ts';
import type { ClockSample, FinalState, Results } from '../../runner/verdict/results.ts';
import { orderedKeysChecker } from '../ordered-keys/run-checker.ts';
import { findInLogs } from './raft-log/invariants.ts';
import type { NodeLog } from './raft-log/node-log.ts';

export interface RunCheckInput {
  readonly history: readonly HistoryEvent[];
  readonly logs: readonly NodeLog[];
  readonly clocks: readonly ClockSample[];
  readonly model: ModelName;
  /** What the run must have done to be conclusive. */
  readonly demands: RunRequirements;
  /**
   * Whether the nodes log their Raft events. If they do not, the absence of such events is not held against the run.
   */
  readonly hasRaftLogs: boolean;
  /** Problems of the run itself, which make it inconclusive. */
  readonly troubles: readonly string[];
  /** The final state of the cluster, if it is known. */
  readonly ending?: FinalState | undefined;
}

/**
 * Runs all checkers on the records of a run, and combines their verdicts. If the history names a built-in workload,
 * that workload's checkers judge it. Any other history is judged by `model`.
 */
export function checkRun(input: RunCheckInput, options: LinearizabilityOptions = {}): Results {
  const { demands: requirements } = input;
  const runErrors = readTroubles(upgradeTroubles(input));
  const logs = findInLogs(input.logs);
  return checkRecordedRun(
    { ...input, logs, requirements, runErrors, runCheckers: [orderedKeysChecker] },
    options,
  );
}
