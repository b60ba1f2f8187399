// Refuses a run that could not be conclusive before anything is built or started, and says which line to add.
import type { Environment, EnvironmentOptions } from '../../environment/environment.ts';
import { checkLogPatterns } from '../../environment/logs/log-patterns.ts';
import type { Outline } from '../../nemesis/interface/nemesis.ts';
import type { Policy } from '../../nemesis/interface/policy.ts';
import { servicesOf } from '../../nemesis/planning/services-of.ts';
import { resolveWorkload } from '../../workloads/resolve-workload.ts';
import { checkEnvironment } from './check-experiment.ts';
import { checkUpgrade } from './check-upgrade.ts';
import type { Experiment } from './experiment.ts';
import { requireDoneOfApplication } from './require-done.ts';

/** Makes the environment of a run, unless the test does not fit it. Throws `bad_arguments`. */
export async function makeEnvironment(
  experiment: Experiment,
  options: Omit<EnvironmentOptions, 'system'>,
  policy: Policy,
): Promise<Environment> {
  const { nemesis, seed, timeLimitSeconds, waive = [] } = experiment;
  // Without faults, no worker gets stuck.
  const workload =
    nemesis === undefined || nemesis.names?.length === 0 ? undefined : resolveWorkload(experiment);
  const checkOutline = (outline: Outline): void => {
    if (workload !== undefined && !waive.includes('liveness') && servicesOf(outline) !== undefined)
      requireDoneOfApplication(workload);
    const { extendsTime: isOpenEnded, keepsMajority } = policy;
    nemesis?.refuseUnfit?.(outline, { seed, timeLimitSeconds, isOpenEnded, keepsMajority });
  };
  const environment = checkEnvironment(await experiment.makeEnvironment(options, checkOutline));
  try {
    checkLogPatterns(environment.system.logs);
    // A user's own `makeEnvironment` gives no outline.
    checkOutline(environment);
    checkUpgrade(experiment, environment);
    return environment;
  } catch (error) {
    // The refusal is the error to report.
    await environment.stop().catch(() => undefined);
    throw error;
  }
}
