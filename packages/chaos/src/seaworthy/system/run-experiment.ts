import {
  executeExperiment,
  type RunExtensions,
  type RunOptions,
  type RunOutcome,
} from '../../runner/run/run-experiment.ts';
import type { Experiment } from '../../runner/run/setup/experiment.ts';
import { planOrderedKeys } from '../ordered-keys/plan-group.ts';
import { recordLiveFeed } from './live-recording.ts';
import { SEAWORTHY_CHECKS } from './seaworthy-checks.ts';

export const SEAWORTHY_EXTENSIONS: RunExtensions = {
  observer: recordLiveFeed,
  planGroup: planOrderedKeys,
  ...SEAWORTHY_CHECKS,
};

/**
 * Runs an experiment, from starting the first process to giving the verdict. Whatever happens, every fault is undone,
 * the environment is stopped, and the recorded data is kept and checked. Rejects if no leader was elected, if the
 * environment failed, or if a client returned a result that cannot be recorded.
 */
export async function runExperiment(experiment: Experiment, options: RunOptions): Promise<RunOutcome> {
  return await executeExperiment(experiment, options, SEAWORTHY_EXTENSIONS);
}
