import { randomInt } from 'node:crypto';
import { resolve } from 'node:path';

import type { Environment } from '../runner/environment/environment.ts';
import { ChaosError } from '../errors.ts';
import type { FaultPlan } from '../runner/nemesis/fault-plan.ts';
import { exitCodeOf } from '../runner/run/exit-codes.ts';
import type { Experiment } from '../runner/run/experiment.ts';
import { listenForInterrupts } from '../runner/run/interrupt.ts';
import type { Output } from '../runner/run/progress.ts';
import { readFaultPlan } from '../runner/run/read-fault-plan.ts';
import { repeatTest } from '../runner/run/repeat-test.ts';
import { executeExperiment, type RunOptions, type RunOutcome } from '../runner/run/run-experiment.ts';
import { defaultStore, RunFolder } from '../runner/run/run-folder.ts';
import { runsFor } from '../runner/run/shrink/search.ts';
import { shrinkFaults } from '../runner/run/shrink/shrink-faults.ts';
import { summarize } from '../runner/run/summary.ts';
import { isTestFile } from '../runner/test-file/load-test.ts';
import type { TestDefinition } from '../runner/test-file/test-definition.ts';
import { toExperiment } from '../runner/test-file/to-experiment.ts';
import { findPath, readJsonFile, startFolder } from './files.ts';
import { commandOf, FLAGS, readSettings, refuseSettings, type RunSettings } from './options.ts';
import { testOfSettings } from './test-of-settings.ts';

/** The command that repeats a shrunk plan shows its violation with this probability. */
const REGRESSION_CONFIDENCE = 0.99;

/** The test of a file, of flags, or of both (flags win). */
export async function seriesOfRun(
  file: string | undefined,
  flags: Readonly<Record<string, unknown>>,
): Promise<Series> {
  const testFile = file !== undefined && isTestFile(file) ? file : undefined;
  const settings = {
    ...(file === undefined || testFile !== undefined ? {} : await readExperimentFile(file)),
    ...readSettings(flags, FLAGS),
  };
  const stored = await planOf(settings);
  const test = await testOfSettings(testFile, settings);
  return { test, settings, stored, commandFor: (given) => commandOf(given, testFile) };
}

export interface Series {
  /** Missing for a built-in system. */
  readonly test: TestDefinition | undefined;
  readonly settings: RunSettings;
  readonly stored: FaultPlan | undefined;
  /** The command line that runs the same test with these settings. */
  readonly commandFor: (settings: RunSettings) => string;
}

/** Runs a test as often as the settings ask, prints each summary, and shrinks a failure; returns the exit code. */
export async function runSeries(series: Series, output: Output): Promise<number> {
  const { test, settings, commandFor } = series;
  const isExample = test !== undefined && settings.system !== undefined;
  const { experimentOf, run } = await prepare(series);
  const {
    testCount: count = 1,
    jobs = 1,
    junit,
    markdown,
    seed: first = Number(test?.seed ?? randomInt(0, 2 ** 32)),
  } = settings;
  // Mistakes are reported before anything is printed or written.
  experimentOf(first);
  if (jobs > 1 && (test?.ssh ?? settings.ssh) !== undefined)
    refuseSettings(settings, ['jobs'], 'two runs cannot share machines');

  const interrupt = listenForInterrupts((text) => output.write(`\n${text}\n`));
  const { signal } = interrupt;
  try {
    const { verdict, runs } = await repeatTest(
      { count, jobs, seed: first, signal, junit, markdown },
      async (seed, number) => {
        const experiment = experimentOf(seed);
        output.write(`${count > 1 ? `Run ${number} of ${count}. ` : ''}Seed ${experiment.seed}.\n`);
        const outcome = await run(announced(isExample ? needingFaults(experiment) : experiment, output), {
          // The progress lines of several runs would overwrite each other.
          ...(Math.min(jobs, count) === 1 && { output }),
          signal,
          stopAtFirstViolation: settings.stopAtFirstViolation ?? false,
          command: (environment) => commandFor(repeating(settings, experiment, environment)),
        });
        output.write(`${summarize(outcome.experiment, outcome.results, outcome.folder.file('report'))}\n`);
        return outcome;
      },
    );
    if (count > 1) output.write(`${verdict.toUpperCase()} after ${runs.length} of ${count} runs.\n`);
    const failed = runs.find(({ results }) => results.verdict === 'invalid');
    if (failed !== undefined) await new RunFolder(failed.folder.path).becomeLatest();
    if (failed !== undefined && settings.shrink === true)
      await shrinkSeries(series, new RunFolder(failed.folder.path), { signal, output });
    return exitCodeOf(verdict);
  } finally {
    interrupt.dispose();
  }
}

/** Shrinks a failed run of a test, and prints the command that repeats the result. False if the violation did not happen again. */
export async function shrinkSeries(
  series: Series,
  failed: RunFolder,
  { signal, output }: { readonly signal: AbortSignal; readonly output: Output },
): Promise<boolean> {
  const { test, settings, commandFor } = series;
  const { experimentOf, run } = await prepare(series);
  // The default number of clients depends on `--nemesis`, which a plan replaces.
  const keepsClients = settings.nemesis !== undefined && typeof test?.client === 'function';
  const kept = {
    ...omit(settings, [...OF_SERIES, ...OF_PLAN]),
    ...(keepsClients && { concurrency: experimentOf(0).concurrency }),
    stopAtFirstViolation: true,
  };
  const again = (plan: FaultPlan): Promise<RunOutcome> =>
    run(experimentOf(plan.seed, plan), {
      signal,
      stopAtFirstViolation: true,
      command: (_, directory) => commandFor({ ...kept, plan: directory }),
    });
  const options = { maxRuns: settings.shrinkRuns, signal, output };
  const { file: plan, folder, measured } = await shrinkFaults(failed, again, options);
  await folder.becomeLatest();
  if (folder === failed) return false;
  const testCount = runsFor(REGRESSION_CONFIDENCE, measured ?? { runs: 0, failures: 0 });
  output.write(`Run again:  ${commandFor({ ...kept, plan, testCount })}\n`);
  return true;
}

interface Prepared {
  readonly experimentOf: (seed: number, plan?: FaultPlan) => Experiment;
  readonly run: (experiment: Experiment, options: Partial<RunOptions>) => Promise<RunOutcome>;
}

async function prepare({ test, settings, stored }: Series): Promise<Prepared> {
  const makeExperiment = await chooseExperiment(test, settings);
  const runExperiment = await chooseRunner(test);
  const store = resolve(settings.store ?? defaultStore(startFolder()));
  return {
    experimentOf: (seed, plan = stored) => {
      const experiment = makeExperiment(plan?.seed ?? seed, plan);
      return plan === undefined ? experiment : following(plan, experiment);
    },
    run: (experiment, options) =>
      runExperiment(experiment, { store, keepData: settings.keep ?? false, ...options }),
  };
}

/** Without a test, the system is Seaworthy, whose modules are loaded only then. */
async function chooseExperiment(
  test: TestDefinition | undefined,
  settings: RunSettings,
): Promise<(seed: number, plan?: FaultPlan) => Experiment> {
  if (test !== undefined) return (seed, plan) => toExperiment(test, seed, plan);
  const { seaworthyExperiment } = await import('./seaworthy-experiment.ts');
  return (seed, plan) => seaworthyExperiment(settings, seed, plan);
}

/** A run of Seaworthy, also one from a test file, records the feed of the live page as well. */
async function chooseRunner(
  test: TestDefinition | undefined,
): Promise<(experiment: Experiment, options: RunOptions) => Promise<RunOutcome>> {
  if (test !== undefined && !('look' in (test.system ?? {}))) return executeExperiment;
  return (await import('../seaworthy/system/run-experiment.ts')).runExperiment;
}

/** The settings that concern a series of runs, not a single one. */
const OF_SERIES = ['testCount', 'jobs', 'junit', 'markdown', 'shrink', 'shrinkRuns'] as const;
/** The settings that a stored plan replaces. */
const OF_PLAN = ['seed', 'timeLimit', 'nemesis', 'interval', 'overlap'] as const;

async function readExperimentFile(path: string): Promise<RunSettings> {
  return readSettings(await readJsonFile(path, { unreadable: 'cannot read the experiment' }), path);
}

export async function planOf(settings: RunSettings): Promise<FaultPlan | undefined> {
  if (settings.shrink !== true) refuseSettings(settings, ['shrinkRuns'], 'requires --shrink or --env sim');
  if (settings.plan === undefined) return undefined;
  refuseSettings(settings, OF_PLAN, 'this is part of the plan');
  return await readFaultPlan(findPath(settings.plan));
}

function following({ seed, timeLimitSeconds, nodes }: FaultPlan, experiment: Experiment): Experiment {
  if (nodes.join() === experiment.nodes.join())
    return { ...experiment, seed, timeLimitSeconds, isOpenEnded: false };
  const found = experiment.nodes.join(', ');
  throw new ChaosError(
    'bad_arguments',
    `--plan: it is for the nodes ${nodes.join(', ')}, not ${found}; set --nodes`,
  );
}

/** An example exists to show what its faults do, so it is refused if this machine can inject none of them. */
function needingFaults(experiment: Experiment): Experiment {
  const { nemesis } = experiment;
  if (nemesis?.preflight === undefined) return experiment;
  const preflight: typeof nemesis.preflight = async (environment) => {
    const obstacles = (await nemesis.preflight?.(environment)) ?? [];
    const [first] = obstacles;
    if (first === undefined || obstacles.length < nemesis.names.length) return obstacles;
    throw new ChaosError('environment_unavailable', `cannot inject ${first.kind}: ${first.reason}`);
  };
  return { ...experiment, nemesis: { ...nemesis, preflight } };
}

function announced(experiment: Experiment, output: Output): Experiment {
  return {
    ...experiment,
    makeEnvironment: async (options) => {
      const environment = await experiment.makeEnvironment(options);
      output.write(`Environment: ${environment.description}.\n`);
      return environment;
    },
  };
}

/** The settings that repeat this one run, in the kind of environment that `auto` chose. */
function repeating(settings: RunSettings, { seed }: Experiment, { name }: Environment): RunSettings {
  const isAuto = (settings.env ?? 'auto') === 'auto' && (name === 'docker' || name === 'local');
  return {
    ...omit(settings, OF_SERIES),
    ...(isAuto ? { env: name } : {}),
    ...(settings.plan === undefined ? { seed } : {}),
  };
}

function omit(settings: RunSettings, names: readonly (keyof RunSettings)[]): RunSettings {
  return Object.fromEntries(
    Object.entries(settings).filter(([name]) => !names.some((each) => each === name)),
  );
}
