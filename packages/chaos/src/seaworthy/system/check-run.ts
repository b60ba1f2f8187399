import type { HistoryEvent } from '../../runner/history/event.ts';
import { readTroubles } from '../../runner/history/troubles.ts';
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
  /** Whether the nodes log the events of Raft; otherwise nothing is concluded from their silence. */
  readonly hasRaftLogs: boolean;
  /** Problems of the run itself, which make it inconclusive. */
  readonly troubles: readonly string[];
  /** How the cluster was left, where that is known. */
  readonly ending?: FinalState | undefined;
}

/**
 * Runs all checkers on the records of a run and combines their verdicts. A history that names its built-in workload is
 * judged by the checkers of that one, and any other by `model`.
 */
export function checkRun(input: RunCheckInput, options: LinearizabilityOptions = {}): Results {
  const { demands: requirements } = input;
  const runErrors = readTroubles(input);
  const logs = findInLogs(input.logs);
  return checkRecordedRun(
    { ...input, logs, requirements, runErrors, runCheckers: [orderedKeysChecker] },
    options,
  );
}
