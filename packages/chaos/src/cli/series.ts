// The runs of one command. Each is described by data, so that another instance of the test can perform it.
import { resolve } from 'node:path';

import { ChaosError, messageOf } from '../errors.ts';
import type { Environment } from '../runner/environment/environment.ts';
import type { FaultPlan } from '../runner/nemesis/interface/fault-plan.ts';
import type { Output } from '../runner/run/output/progress.ts';
import { runAndRepeat, type Attempt, type Restrictions } from '../runner/run/repeat-run.ts';
import { attemptExperiment, type RunExtensions, type RunOutcome } from '../runner/run/run-experiment.ts';
import { checkExperiment } from '../runner/run/setup/check-experiment.ts';
import type { Experiment } from '../runner/run/setup/experiment.ts';
import { defaultStore } from '../runner/run/storing/run-folder.ts';
import type { TestDefinition } from '../runner/test-file/test-definition.ts';
import { toExperiment } from '../runner/test-file/to-experiment.ts';
import { startFolder } from './files.ts';
import { omitSettings, type RunSettings } from './options.ts';
import { startInstance, type RunInstance, type RunRequest } from './test-instance.ts';

export interface Series {
  /** Missing for a built-in system. */
  readonly test: TestDefinition | undefined;
  /** The file that the test was loaded from. */
  readonly file?: string | undefined;
  readonly settings: RunSettings;
  readonly stored: FaultPlan | undefined;
  /** The command line that runs the same test with these settings. */
  readonly commandFor: (settings: RunSettings) => string;
}

/** The settings that concern a series of runs, not a single one. */
export const OF_SERIES = ['testCount', 'jobs', 'junit', 'markdown', 'shrink', 'shrinkRuns'] as const;

export class SeriesRunner {
  readonly series: Series;
  readonly output: Output;
  readonly signal: AbortSignal;
  /** Whether the test of this process has had its run. */
  #isUsed = false;
  #loadsAgain = true;
  #batch: RunInstance[] = [];
  /** Of the first instances of the batch. */
  #attempts: Promise<Attempt>[] = [];
  #turn: Promise<unknown> = Promise.resolve();

  constructor(series: Series, output: Output, signal: AbortSignal) {
    this.series = series;
    this.output = output;
    this.signal = signal;
  }

  /** Performs a run and its repetitions, each with an instance of the test of its own if there can be one. `jobs` runs go on side by side. */
  async run(request: RunRequest, jobs = 1): Promise<RunOutcome> {
    const { series, output, signal } = this;
    const attempt = async (restrictions: Restrictions): Promise<Attempt> => {
      if (series.file === undefined) return await this.#attempt(request, restrictions);
      const begun = this.#turn.then(async () => {
        if (this.#attempts.length === this.#batch.length) await this.#loadBatch(jobs);
        const running = (this.#batch[this.#attempts.length] as RunInstance).attempt(request, restrictions);
        this.#attempts.push(running);
        return { running };
      });
      this.#turn = begun;
      return await (
        await begun
      ).running;
    };
    return await runAndRepeat(attempt, { signal, ...(request.showsProgress && { output }) });
  }

  /** Ends the instances once their runs are over. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#attempts);
    await Promise.all(this.#batch.map((instance) => instance.close()));
    [this.#batch, this.#attempts] = [[], []];
  }

  /** The test of this process. */
  ownInstance(): RunInstance {
    return {
      attempt: (request, restrictions) => this.#attempt(request, restrictions),
      close: () => Promise.resolve(),
    };
  }

  /** A test may build or remove files as it is loaded and as it exits, so neither happens while nodes run. */
  async #loadBatch(size: number): Promise<void> {
    await this.close();
    while (this.#batch.length < size) {
      const other = this.#isUsed ? await this.#startInstance() : undefined;
      this.#isUsed = true;
      this.#batch.push(other ?? this.ownInstance());
    }
  }

  async #attempt(
    { seed, plan, showsProgress, ofShrinking }: RunRequest,
    restrictions: Restrictions,
  ): Promise<Attempt> {
    const { series, output, signal } = this;
    const { test, settings, commandFor } = series;
    const plain = await experimentOf(series, seed, plan);
    const isExample = test !== undefined && settings.system !== undefined;
    const experiment = ofShrinking ? plain : announced(isExample ? needingFaults(plain) : plain, output);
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
    return await attemptExperiment(experiment, options, restrictions, await extensionsOf(test));
  }

  async #startInstance(): Promise<RunInstance | undefined> {
    const { series, output, signal } = this;
    const { file, settings, stored } = series;
    if (file === undefined || !this.#loadsAgain) return undefined;
    try {
      return await startInstance({ file, settings, stored }, output, signal);
    } catch (error) {
      this.#loadsAgain = false;
      const [why] = messageOf(error).split('\n');
      if (!signal.aborted)
        output.write(`${file} cannot be loaded a second time, so all runs share its variables: ${why}\n`);
      return undefined;
    }
  }
}

/** Starts nothing; throws `bad_arguments`. Without a test, the system is Seaworthy, whose modules are loaded only then. */
export async function experimentOf(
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

/** A run of Seaworthy, also one from a test file, records the feed of the live page as well. */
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
    ...omitSettings(settings, OF_SERIES),
    ...(isAuto ? { env: name } : {}),
    ...(settings.plan === undefined ? { seed } : {}),
  };
}
