import { messageOf } from '../../errors.ts';
import { CallGuard } from './setup/call-guard.ts';
import type { Experiment } from './setup/experiment.ts';

/** Calls the experiment's own final checks, and returns the problems that they report or cause. */
export async function callFinalChecks(experiment: Experiment, timeoutMs: number): Promise<string[]> {
  const problems: string[] = [];
  for (const name of ['finalCheck', 'windUp'] as const)
    if (experiment[name] !== undefined)
      try {
        problems.push(
          ...((await new CallGuard().call(`${name}()`, { timeoutMs }, () => experiment[name]?.())) ?? []),
        );
      } catch (error) {
        problems.push(`the experiment's ${name} failed: ${messageOf(error)}`);
      }
  return problems;
}
