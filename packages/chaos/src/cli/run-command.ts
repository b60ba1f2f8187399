import { randomInt } from 'node:crypto';

import { messageOf } from '../errors.ts';
import type { FaultPlan } from '../runner/nemesis/interface/fault-plan.ts';
import { exitCodeOf } from '../runner/run/exit-codes.ts';
import type { Output } from '../runner/run/output/progress.ts';
import { summarize } from '../runner/run/output/summary.ts';
import { repeatTest } from '../runner/run/repeat-test.ts';
import type { RunOutcome } from '../runner/run/run-experiment.ts';
import { runsFor } from '../runner/run/shrink/search.ts';
import { shrinkFaults } from '../runner/run/shrink/shrink-faults.ts';
import { readFaultPlan } from '../runner/run/storing/read-fault-plan.ts';
import { RunFolder } from '../runner/run/storing/run-folder.ts';
import { isTestFile } from '../runner/test-file/load-test.ts';
import { ownCommand } from '../util/own-command.ts';
import { findPath, isFile, readJsonFile } from './files.ts';
import { commandOf, FLAGS, omitSettings, readSettings, refuseSettings, type RunSettings } from './options.ts';
import { SeriesRunner } from './series-runner.ts';
import { OF_SERIES, type Series, type TestFacts } from './series.ts';
import { testOfSettings } from './test-of-settings.ts';

/** The probability with which the printed command for a shrunk plan should reproduce the violation. */
const REGRESSION_CONFIDENCE = 0.99;

/** The series of runs that a file, the flags, or both describe. Flags override the file. */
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
  // An existing test file is loaded later, in another process. If the file is missing, `testOfSettings` reports that
  // here.
  const test = testFile && isFile(findPath(testFile)) ? undefined : await testOfSettings(testFile, settings);
  return { test, file: testFile, settings, stored, commandFor: (given) => commandOf(given, testFile) };
}

/** Runs a test as often as the settings ask, prints each summary, and shrinks a failure; returns the exit code. */
export async function runSeries(series: Series, output: Output): Promise<number> {
  const { settings, stored: plan } = series;
  const { testCount: count = 1, jobs = 1, junit, markdown } = settings;
  const runner = new SeriesRunner(series, output);
  return await runner.use(async (test) => {
    if (jobs > 1 && (test.ssh ?? settings.ssh) !== undefined)
      refuseSettings(settings, ['jobs'], 'two runs cannot share machines');
    const first = settings.seed ?? Number(test.seed ?? randomInt(0, 2 ** 32));
    const { verdict, runs } = await repeatTest(
      { count, jobs, seed: first, signal: runner.signal, junit, markdown },
      async (seed, number, needless) => {
        const onStart = (): void => {
          needless.throwIfAborted();
          output.write(`${count > 1 ? `Run ${number} of ${count}. ` : ''}Seed ${plan?.seed ?? seed}.\n`);
        };
        // The progress lines of several runs would overwrite each other.
        const outcome = await runner.run(
          { seed, plan, showsProgress: Math.min(jobs, count) === 1 },
          Math.min(jobs, count - number + 1),
          onStart,
        );
        output.write(`${summarize(outcome.experiment, outcome.results, outcome.folder.file('report'))}\n`);
        return outcome;
      },
    );
    if (count > 1) output.write(`${verdict.toUpperCase()} after ${runs.length} of ${count} runs.\n`);
    const invalid = runs.find(({ results }) => results.verdict === 'invalid');
    const failed = invalid && new RunFolder(invalid.folder.path);
    await failed?.becomeLatest();
    if (failed !== undefined && settings.shrink === true)
      await shrinkSeries(runner, test, failed).catch(async (error: unknown) => {
        output.write(`Shrinking failed, but the run is still INVALID: ${messageOf(error)}\n`);
        await failed.becomeLatest();
      });
    return exitCodeOf(verdict);
  });
}

/** Shrinks a failed run of a test, and prints the command that repeats the result. False if the violation did not happen again. */
export async function shrinkSeries(
  runner: SeriesRunner,
  test: TestFacts,
  failed: RunFolder,
): Promise<boolean> {
  const { series, signal, output } = runner;
  const { settings, commandFor } = series;
  const kept = {
    ...omitSettings(settings, [...OF_SERIES, ...OF_PLAN]),
    // The default number of clients depends on `--nemesis`, which a plan replaces.
    ...(settings.nemesis !== undefined &&
      test.concurrency !== undefined && { concurrency: test.concurrency }),
    stopAtFirstViolation: true,
  };
  const again = (plan: FaultPlan): Promise<RunOutcome> =>
    runner.run({ seed: plan.seed, plan, showsProgress: false, ofShrinking: kept });
  const options = { maxRuns: settings.shrinkRuns, signal, output };
  const { file: plan, folder, measured } = await shrinkFaults(failed, again, options);
  await folder.becomeLatest();
  if (folder === failed) return false;
  const testCount = runsFor(REGRESSION_CONFIDENCE, measured ?? { runs: 0, failures: 0 });
  output.write(`Run again:  ${ownCommand(commandFor({ ...kept, plan, testCount }))}\n`);
  return true;
}

/** The settings that a stored plan replaces. */
const OF_PLAN = ['seed', 'timeLimit', 'nemesis', 'interval', 'overlap', 'thorough'] as const;

async function readExperimentFile(path: string): Promise<RunSettings> {
  return readSettings(await readJsonFile(path, { unreadable: 'cannot read the experiment' }), path);
}

export async function planOf(settings: RunSettings): Promise<FaultPlan | undefined> {
  if (settings.shrink !== true) refuseSettings(settings, ['shrinkRuns'], 'requires --shrink or --env sim');
  if (settings.plan === undefined) return undefined;
  refuseSettings(settings, OF_PLAN, 'cannot be combined with --plan, since the plan determines it');
  return await readFaultPlan(findPath(settings.plan));
}
