import { ChaosError } from '../../errors.ts';
import type { HistoryEvent } from '../../runner/history/event.ts';
import { checkRecordedRun } from '../../runner/verdict/check-run.ts';
import type { RunRequirements } from '../../runner/verdict/efficacy.ts';
import type { LinearizabilityOptions, ModelName } from '../../runner/verdict/linearizability.ts';
import type { ClockSample, FinalState, Results } from '../../runner/verdict/results.ts';
import { findInLogs } from './raft-log/invariants.ts';
import type { NodeLog } from './raft-log/node-log.ts';

export interface RunCheckInput {
  readonly history: readonly HistoryEvent[];
  readonly logs: readonly NodeLog[];
  readonly clocks: readonly ClockSample[];
  readonly model: ModelName;
  /** Required, unless it is given by its former name. */
  readonly requirements?: RunRequirements;
  /** Whether the nodes log the events of Raft; otherwise nothing is concluded from their silence. */
  readonly hasRaftLogs: boolean;
  /** Problems of the run itself, which make it inconclusive. Default: none. */
  readonly runErrors?: readonly string[];
  /** How the cluster was left, where that is known. */
  readonly ending?: FinalState | undefined;
  /** @deprecated Use `requirements`. */
  readonly demands?: RunRequirements;
  /** @deprecated Use `runErrors`. */
  readonly troubles?: readonly string[];
}

/**
 * Runs all checkers on the records of a run and combines their verdicts. A history that names its built-in workload is
 * judged by the checkers of that one, and any other by `model`.
 */
export function checkRun(input: RunCheckInput, options: LinearizabilityOptions = {}): Results {
  const older: { readonly demands?: RunRequirements; readonly troubles?: readonly string[] } = input;
  const { requirements = older.demands, runErrors = older.troubles ?? [] } = input;
  if (requirements === undefined)
    throw new ChaosError('bad_arguments', 'requirements: expected { nemeses, minOperations }');
  return checkRecordedRun({ ...input, logs: findInLogs(input.logs), requirements, runErrors }, options);
}
