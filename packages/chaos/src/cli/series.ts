// The runs of one command. Each is described by data, so that another instance of the test can perform it.
import { resolve } from 'node:path';

import { ChaosError } from '../errors.ts';
import type { Environment } from '../runner/environment/environment.ts';
import type { FaultPlan } from '../runner/nemesis/interface/fault-plan.ts';
import type { Output } from '../runner/run/output/progress.ts';
import { executeExperiment, type RunExtensions, type RunOutcome } from '../runner/run/run-experiment.ts';
import { checkExperiment } from '../runner/run/setup/check-experiment.ts';
import type { Experiment } from '../runner/run/setup/experiment.ts';
import { recoverRun } from '../runner/run/recover-run.ts';
import { defaultStore } from '../runner/run/storing/run-folder.ts';
import type { TestDefinition } from '../runner/test-file/test-definition.ts';
import { toExperiment, workloadOf } from '../runner/test-file/to-experiment.ts';
import { definedOf } from '../util/defined-of.ts';
import { startFolder } from './files.ts';
import { omitSettings, type RunSettings } from './options.ts';

export interface Series {
  /**
   * Undefined for a built-in system. It is also undefined if the test is in `file`, because the command's own process
   * never loads that file.
   */
  readonly test: TestDefinition | undefined;
  readonly file?: string | undefined;
  readonly settings: RunSettings;
  readonly stored: FaultPlan | undefined;
  /** The command line that runs the same test with these settings. */
  readonly commandFor: (settings: RunSettings) => string;
}

/** The settings that concern a series of runs, not a single one. */
export const OF_SERIES = ['testCount', 'jobs', 'junit', 'markdown', 'shrink', 'shrinkRuns'] as const;

export interface RunRequest {
  readonly seed: number;
  readonly plan: FaultPlan | undefined;
  readonly showsProgress: boolean;
  /** Set if the run is a step of shrinking. Holds the settings that repeat the run, without its plan. */
  readonly ofShrinking?: RunSettings;
  /** Set if the run only needs to be reported, because its process ended after it had found a violation. */
  readonly abandoned?: { readonly directory: string; readonly why: string };
}

/** What the command needs to know about a test. `concurrency` is set if the test's client is a function. */
export type TestFacts = Partial<Pick<TestDefinition, 'name' | 'seed' | 'ssh' | 'concurrency'>>;

/** One load of a test. */
export interface RunInstance {
  /** Rejects if the test cannot be loaded, or has a mistake. */
  readonly facts: Promise<TestFacts>;
  run(request: RunRequest): Promise<RunOutcome>;
  /** Ends the instance, and kills it if it has not exited after `timeoutMs`. */
  close(timeoutMs?: number): Promise<void>;
}

/** The test that this process has loaded, or the built-in system. */
export function ownInstance(
  series: Series,
  output: Output,
  signal: AbortSignal,
  hooks: RunExtensions = {},
): RunInstance {
  const { test, settings, stored, commandFor } = series;
  const run: RunInstance['run'] = async ({ seed, plan, showsProgress, ofShrinking, abandoned }) => {
    const extensions = { ...(await extensionsOf(test)), ...hooks };
    if (abandoned !== undefined) return await recoverRun(abandoned, test && workloadOf(test), extensions);
    const plain = await experimentOf(series, seed, plan);
    const experiment = ofShrinking ? plain : announced(plain, output);
    const { stopAtFirstViolation } = ofShrinking ?? settings;
    const options = {
      store: resolve(settings.store ?? defaultStore(startFolder())),
      keepData: settings.keep ?? false,
      ...(stopAtFirstViolation !== undefined && { stopAtFirstViolation }),
      command: (environment: Environment, directory: string) =>
        commandFor(
          ofShrinking ? { ...ofShrinking, plan: directory } : repeating(settings, plain, environment),
        ),
      signal,
      ...(showsProgress && { output }),
    };
    return await executeExperiment(experiment, options, extensions);
  };
  const facts = experimentOf(series, settings.seed ?? 0, stored).then(({ name, concurrency }) => ({
    ...definedOf({ name: test && name, seed: test?.seed, ssh: test?.ssh }),
    ...(typeof test?.client === 'function' && { concurrency }),
  }));
  return { facts, run, close: () => Promise.resolve() };
}

/**
 * Builds the experiment without starting anything. Throws `bad_arguments`. If there is no test, the system is
 * Seaworthy, and only in that case are Seaworthy's modules loaded.
 */
async function experimentOf(
  { test, settings }: Series,
  seed: number,
  plan: FaultPlan | undefined,
): Promise<Experiment> {
  const experiment =
    test === undefined
      ? (await import('./seaworthy-experiment.ts')).seaworthyExperiment(settings, plan?.seed ?? seed, plan)
      : toExperiment(test, plan?.seed ?? seed, plan);
  checkExperiment(experiment);
  return plan === undefined ? experiment : following(plan, experiment);
}

/** A run of Seaworthy also records the event feed of the live page, even if the run comes from a test file. */
async function extensionsOf(test: TestDefinition | undefined): Promise<RunExtensions> {
  if (test !== undefined && !('look' in (test.system ?? {}))) return {};
  return (await import('../seaworthy/system/run-experiment.ts')).SEAWORTHY_EXTENSIONS;
}

function following({ seed, timeLimitSeconds, nodes }: FaultPlan, experiment: Experiment): Experiment {
  if (nodes.join() === experiment.nodes.join())
    return { ...experiment, seed, timeLimitSeconds, isOpenEnded: false };
  const found = experiment.nodes.join(', ');
  throw new ChaosError(
    'bad_arguments',
    `--plan: the plan is for the nodes ${nodes.join(', ')}, not ${found}; set --nodes`,
  );
}

function announced(experiment: Experiment, output: Output): Experiment {
  return {
    ...experiment,
    makeEnvironment: async (options, checkOutline) => {
      const environment = await experiment.makeEnvironment(options, checkOutline);
      output.write(`Environment: ${environment.description}.\n`);
      return environment;
    },
  };
}

/** The settings that repeat this one run, in the kind of environment that `auto` chose. */
function repeating(settings: RunSettings, { seed }: Experiment, { name }: Environment): RunSettings {
  const isAuto = (settings.env ?? 'auto') === 'auto' && (name === 'docker' || name === 'local');
  return {
    ...omitSettings(settings, OF_SERIES),
    ...(isAuto ? { env: name } : {}),
    ...(settings.plan === undefined ? { seed } : {}),
  };
}
