import { messageOf } from '../../errors.ts';
import { CallGuard } from './setup/call-guard.ts';
import type { Experiment } from './setup/experiment.ts';

/** Calls the experiment's own final check, and returns the problems that it reports or causes. */
export async function callFinalCheck(experiment: Experiment, timeoutMs: number): Promise<readonly string[]> {
  if (experiment.finalCheck === undefined) return [];
  try {
    return [
      ...((await new CallGuard().call('finalCheck()', { timeoutMs }, () => experiment.finalCheck?.())) ?? []),
    ];
  } catch (error) {
    return [`the experiment's finalCheck failed: ${messageOf(error)}`];
  }
}
