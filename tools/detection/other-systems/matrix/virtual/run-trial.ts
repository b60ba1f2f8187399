import { SeededRandom } from '@seaworthy/core/testing';

import {
  defineSystem,
  type SystemDefinition,
} from '../../../../../packages/chaos/src/runner/environment/define-system.ts';
import {
  executeExperiment,
  type RunOutcome,
} from '../../../../../packages/chaos/src/runner/run/run-experiment.ts';
import type { TestDefinition } from '../../../../../packages/chaos/src/runner/test-file/test-definition.ts';
import { toExperiment } from '../../../../../packages/chaos/src/runner/test-file/to-experiment.ts';
import { isThorough } from '../../../driver/depth.ts';
import { plainTest } from '../plain-test.ts';
import { clusterOf, isDefect, type Trial } from '../trial.ts';
import { Cluster } from './cluster.ts';
import { virtualEnvironment } from './environment.ts';
import type { VirtualTime } from '../../../../../packages/chaos/src/util/virtual-time/virtual-time.test.support.ts';

/** Runs the plain test with the real runner; only the environment, `fetch` and time are replaced. */
export function runTrial(
  trial: Trial,
  time: VirtualTime,
  store: string,
): Promise<RunOutcome & { readonly seconds: number }> {
  return time.run(async () => {
    const begin = performance.now();
    const random = new SeededRandom(trial.seed);
    const cluster = new Cluster(clusterOf(trial), time.timeline, () => random.fraction());
    const definition = plainTest(trial, 'never-started', cluster.fetch).definition as TestDefinition;
    const system = defineSystem(definition.system as SystemDefinition);
    const outcome = await executeExperiment(
      {
        ...toExperiment({ ...definition, thorough: isThorough() }, trial.seed),
        makeEnvironment: async ({ directory }) => virtualEnvironment(cluster, system, directory),
      },
      { store, stopAtFirstViolation: isDefect(trial.variant) },
    );
    return { ...outcome, seconds: Math.round((performance.now() - begin) / 1000) };
  });
}
