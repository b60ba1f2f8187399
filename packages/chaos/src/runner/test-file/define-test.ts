// `defineTest` is the short form of a test. `toExperiment` validates the definition, fills in the defaults and turns it
// into an experiment, which the general runner performs. The command line loads a test file and then follows the same
// steps.
import { AssertionError } from 'node:assert';
import { randomInt } from 'node:crypto';

import { warn } from '../../util/unknown-names.ts';
import { describeAssumption } from '../history/assumption.ts';
import { summarize } from '../run/output/summary.ts';
import { executeExperiment, type RunOptions, type RunOutcome } from '../run/run-experiment.ts';
import { defaultStore } from '../run/storing/run-folder.ts';
import type { TestDefinition } from './test-definition.ts';
import { toExperiment } from './to-experiment.ts';

/** A test that `seaworthy-chaos run FILE` or a test runner can run, any number of times. */
export interface ChaosTest<Port extends string = string> {
  /** The definition as it was given. A test that uses `maelstrom` therefore has no `client`, despite the type. */
  readonly definition: TestDefinition<Port> & Required<Pick<TestDefinition<Port>, 'client'>>;
  /** The same test with these fields replaced. */
  with(changes: Partial<TestDefinition<Port>>): ChaosTest<Port>;
  /**
   * Runs the test, and resolves whatever the verdict is. Rejects with a `ChaosError` if the run has no verdict. The
   * default store is the folder `store`.
   */
  run(options?: Partial<RunOptions>): Promise<RunOutcome>;
  /**
   * Like `run`, but rejects unless the verdict is `valid`. The error is an `AssertionError` that contains the summary.
   * If the test says `strict: false`, it warns of each open question of a valid run.
   */
  verify(options?: Partial<RunOptions>): Promise<RunOutcome>;
}

/** Makes a test from a system, a client, a workload and faults. Throws `bad_arguments` if a part is invalid. */
export function defineTest<Port extends string = string>(definition: TestDefinition<Port>): ChaosTest<Port> {
  const general = definition as TestDefinition;
  // Validate now, so that a mistake is reported where the test is defined, and not only when it runs.
  toExperiment(general, 0);
  const run: ChaosTest['run'] = async (options = {}) => {
    const experiment = toExperiment(general, Number(definition.seed ?? randomInt(0, 2 ** 32)));
    return await executeExperiment(experiment, { store: defaultStore(process.cwd()), ...options });
  };
  return {
    definition: definition as ChaosTest<Port>['definition'],
    with: (changes) => defineTest({ ...definition, ...changes }),
    run,
    verify: async (options) => {
      const outcome = await run(options);
      const { experiment, results, folder } = outcome;
      if (results.verdict !== 'valid')
        throw new AssertionError({ message: summarize(experiment, results, folder.file('report')).trim() });
      for (const one of results.assumptions ?? [])
        warn(`${experiment.name} is VALID on an assumption. ${describeAssumption(one)}`);
      return outcome;
    },
  };
}
