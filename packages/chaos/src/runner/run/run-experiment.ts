// Takes an experiment from its description to its verdict. It validates the experiment, makes the folder of the run and
// the environment, and lets a `Run` perform the phases. Then it stores the records, finishes the checks, and writes the
// results and the report. `analyze.ts` repeats those last steps from the folder alone.
import { randomBytes } from 'node:crypto';

import { z } from 'zod';

import { ChaosError } from '../../errors.ts';
import { printableOutput, type Output } from '../../util/printable-output.ts';
import { anchorNow, toIso } from '../../util/temporal.ts';
import { checkOptions, expecting, OPTIONAL, type FieldsOf } from '../../util/parse-definition.ts';
import { VERSION } from '../../version.ts';
import type { Environment } from '../environment/environment.ts';
import type { HistoryEvent } from '../history/event.ts';
import { INTERRUPTED } from '../history/reason.ts';
import { storeTroubles } from '../history/troubles.ts';
import { policyOf, type Policy } from '../nemesis/interface/policy.ts';
import { HistoryCheck } from '../verdict/history-check.ts';
import type { ExperimentRecord, Results } from '../verdict/results.ts';
import { resolveWorkload } from '../workloads/resolve-workload.ts';
import type { Workload } from '../workloads/workload.ts';
import { aidsOf } from './aid-errors.ts';
import { planGroups, type SystemGroup } from './load/plan-groups.ts';
import type { RunObserver } from './run-dependencies.ts';
import { OPERATION_TIMEOUT_MS, Run, START_TIMEOUT_MS } from './run.ts';
import { CallGuard } from './setup/call-guard.ts';
import { checkExperiment } from './setup/check-experiment.ts';
import type { Experiment } from './setup/experiment.ts';
import { fitAccounts } from './setup/fit-accounts.ts';
import { guardEnvironment } from './setup/guard-environment.ts';
import { makeEnvironment } from './setup/make-environment.ts';
import { concludeAndStore, reasonOfFailure, type SystemChecks } from './storing/check-and-report.ts';
import { recordOfWorkload } from './storing/recorded-workload.ts';
import { RunFolder } from './storing/run-folder.ts';
import { stampLogs } from './storing/stamp-logs.ts';

export interface RunOptions {
  /** The folder that holds the folders of all runs. */
  readonly store: string;
  /** Default: nothing is printed. */
  readonly output?: Output;
  /**
   * When aborted, the run ends early: faults are undone, nodes stopped, and the history so far is checked.
   */
  readonly signal?: AbortSignal;
  /** Keeps the nodes' data in the run's folder. */
  readonly keepData?: boolean;
  /** The time limit for the checker's search, in milliseconds. Default 120,000. */
  readonly checkTimeLimitMs?: number;
  /** Once a checker has found a violation, all faults are repaired and the run ends, without final operations. */
  readonly stopAtFirstViolation?: boolean;
  /** Gives the shell command that runs this again, for the report and the summary. Default: none is shown. */
  readonly command?: (environment: Environment, directory: string) => string;
}

const runOptions = z.strictObject({
  store: expecting('the path of a folder', (value) => typeof value === 'string'),
  command: expecting(
    'a function that returns the command',
    (value) => typeof value === 'function',
  ).optional(),
  output: OPTIONAL.object,
  signal: OPTIONAL.object,
  keepData: OPTIONAL.flag,
  checkTimeLimitMs: OPTIONAL.number,
  stopAtFirstViolation: OPTIONAL.flag,
} satisfies FieldsOf<RunOptions>);

export interface RunOutcome {
  readonly folder: RunFolder;
  readonly experiment: ExperimentRecord;
  readonly results: Results;
  /** A long history is read from the run's folder when it is first asked for. */
  readonly history: readonly HistoryEvent[];
}

/**
 * What a particular system, or the command line, adds to a run. If `checkLogs` is missing, the logs are checked as the
 * system's definition says.
 */
export interface RunExtensions extends SystemChecks {
  readonly observer?: RunObserver;
  readonly planGroup?: (experiment: Experiment) => SystemGroup | undefined;
  /** Aborting this signal ends the run, with the abort reason as the error. */
  readonly failure?: AbortSignal;
  /** Called with the folder of the run, when a violation is found while the nodes run. */
  readonly onViolation?: (directory: string) => void;
}

const CALL_TIMEOUT_MS = 60_000;

/** The outcome of a run that another process has performed. */
export function storedOutcome(
  directory: string,
  found: Pick<RunOutcome, 'experiment' | 'results'>,
): RunOutcome {
  const folder = new RunFolder(directory);
  return {
    ...found,
    folder,
    get history() {
      return [...folder.history()];
    },
  };
}

/** The general runner behind the public `runExperiment`, which documents it. */
export async function executeExperiment(
  experiment: Experiment,
  options: RunOptions,
  extensions: RunExtensions = {},
): Promise<RunOutcome> {
  checkOptions('runExperiment', runOptions, options);
  checkExperiment(experiment);
  const printing = { ...options, ...(options.output && { output: printableOutput(options.output) }) };
  const prepared = await prepareRun(fitAccounts(experiment, policyOfRun(experiment)), printing, extensions);
  const { record, errors } = await performRun(prepared, printing, extensions.failure);
  return await finishRun(prepared, record, errors, extensions, printing.output);
}

/** A run whose folder and environment exist, and whose nodes have not started. */
interface PreparedRun {
  readonly run: Run;
  readonly folder: RunFolder;
  /** As the experiment has made it, without the deadlines for its calls. */
  readonly made: Environment;
  readonly environment: Environment;
  readonly workload: Workload | undefined;
  readonly check: HistoryCheck;
  readonly policy: Policy;
  readonly record: ExperimentRecord;
}

async function prepareRun(
  experiment: Experiment,
  options: RunOptions,
  { observer, planGroup, failure, onViolation }: RunExtensions,
): Promise<PreparedRun> {
  const { callTimeoutMs = CALL_TIMEOUT_MS } = experiment;
  const policy = policyOfRun(experiment);
  const workload = resolveWorkload(experiment);
  // A short `callTimeoutMs` is meant for the environment. A built-in checker must not time out on a busy machine.
  const limits = {
    timeLimitMs: options.checkTimeLimitMs,
    callTimeoutMs: Math.max(callTimeoutMs, CALL_TIMEOUT_MS),
  };
  const systemGroup = planGroup?.(experiment);
  const groups = planGroups(experiment, systemGroup);
  const check = HistoryCheck.of(groups[0].workload, limits, experiment.extraWorkloads);
  const instant = anchorNow();
  const folder = await RunFolder.create(options.store, experiment.name, instant);
  const guard = new CallGuard();
  const { output, signal, stopAtFirstViolation = policy.stopsAtFirstViolation } = options;
  let onWaiting = (what: string): void => output?.write(`Waiting for ${what}.\n`);
  const environmentOptions = {
    startTimeoutMs: experiment.startTimeoutMs ?? START_TIMEOUT_MS,
    signal,
    onWaiting: (what: string) => onWaiting(what),
    nodes: experiment.nodes,
    runId: randomBytes(4).toString('hex'),
    directory: folder.path,
    keepData: options.keepData ?? false,
    facilities: experiment.nemesis?.facilities ?? [],
  };
  const made = await guard
    .call('makeEnvironment()', { timeoutMs: 12 * callTimeoutMs }, () =>
      makeEnvironment(experiment, environmentOptions, policy),
    )
    .catch(async (error: unknown) => {
      await folder.remove();
      throw signal?.aborted === true
        ? new ChaosError('interrupted', INTERRUPTED.message, { cause: error })
        : error;
    });
  const environment = guardEnvironment(made, guard, callTimeoutMs, environmentOptions);
  // A service with replicas is several nodes.
  const nodes = made.name === 'compose' ? made.nodes.map(({ id }) => id) : experiment.nodes;
  const minOperations = minOperationsOf(experiment, systemGroup, policy);
  const run = new Run(
    { ...experiment, nodes },
    {
      environment,
      groups,
      guard,
      folder,
      callTimeoutMs,
      output,
      signal,
      failure,
      onViolation: onViolation && (() => onViolation(folder.path)),
      observer,
      check,
      stopAtFirstViolation,
      policy,
      minOperations,
    },
  );
  onWaiting = (what) => run.awaits(what);
  const record = {
    ...describe({ ...experiment, nodes }, minOperations, environment, toIso(instant)),
    ...recordOfWorkload(workload),
  };
  return { run, folder, made, environment, workload, check, policy, record };
}

/**
 * Performs the run, stops its nodes and collects their logs. Returns the final contents of `experiment.json`, and the
 * errors of the run. None of these hides a violation. If the history cannot show one, the last error is thrown.
 */
async function performRun(
  prepared: PreparedRun,
  { command }: RunOptions,
  failure: AbortSignal | undefined,
): Promise<{ readonly record: ExperimentRecord; readonly errors: readonly unknown[] }> {
  const { run, folder, made, environment, check } = prepared;
  let { record } = prepared;
  const errors = new Set<unknown>();
  const note = (error: unknown): void => void errors.add(error);
  const stopStamping = stampLogs(made, run.recorder, folder);
  try {
    await folder.becomeLatest();
    if (command !== undefined) record = { ...record, command: command(environment, folder.path) };
    await folder.writeJson('experiment', record);
    await run.perform();
  } catch (error) {
    note(error);
  }
  // Some environments write their log files only as they stop, which says nothing about the times of the lines.
  stopStamping();
  const endedAtSeconds = Math.round(run.recorder.now() / 1e6) / 1e3;
  await run.tearDown().catch(note);
  if (failure?.aborted === true) note(failure.reason);
  if (run.aids.explainsStartFailure) errors.delete(run.aids.startFailure);
  if (errors.size > 0 && !run.hasEvidence) throw [...errors].at(-1);

  const laterNodes = environment.pool?.names.filter((name) => !record.nodes.includes(name)) ?? [];
  for (const id of [...record.nodes, ...laterNodes])
    await (async () => await folder.collectLog(id, environment.logFile(id)))().catch(note);
  const isCutShort = errors.size > 0 && !check.view.phases.has('last look');
  const stoppedAtSeconds = run.stoppedAtSeconds ?? (isCutShort ? endedAtSeconds : undefined);
  const runErrors = [
    ...[...errors].map(reasonOfFailure),
    ...run.runErrors.filter((reason) => reason !== INTERRUPTED || errors.size === 0),
  ];
  return {
    record: {
      ...record,
      ...describeEnded(prepared),
      ...(runErrors.length === 0 ? {} : storeTroubles(runErrors)),
      ...(laterNodes.length === 0 ? {} : { laterNodes }),
      ...(stoppedAtSeconds === undefined ? {} : { stoppedAtSeconds }),
    },
    errors: [...errors],
  };
}

/** Finishes the checks, and writes the results and the report. */
async function finishRun(
  { run, folder, made, workload, check }: PreparedRun,
  record: ExperimentRecord,
  errors: readonly unknown[],
  { checkLogs = made.system.checkLogs, runCheckers }: RunExtensions,
  output: Output | undefined,
): Promise<RunOutcome> {
  const experiment = { ...record, ...(checkLogs === undefined && { areLogsUnchecked: true }) };
  let events = run.recorder.isComplete ? run.recorder.events : undefined;
  const history = events ?? folder.history();
  const records = { experiment, workload, check, history, clocks: run.monitor.clocks };
  const results = await concludeAndStore(folder, records, { checkLogs, runCheckers }, errors);
  if (run.stopFailure !== undefined && results.verdict !== 'invalid') {
    output?.write(`The clean-up failed. The report of the run is ${folder.file('report')}\n`);
    throw run.stopFailure.error;
  }
  return {
    folder,
    experiment,
    results,
    get history() {
      return (events ??= [...history]);
    },
  };
}

/** The fields of `experiment.json` that are known only once the nodes have stopped. */
function describeEnded({ run, environment, policy }: PreparedRun): Partial<ExperimentRecord> {
  const { finalState: ending, minOperations } = run;
  const { required: nemeses, leftOut, timeLimitSeconds } = run.faults;
  const caveats = [
    ...run.remarks,
    ...(environment.caveats ?? []).flatMap(({ text, without }) => (without ? [] : text)),
  ];
  const aids = policy.adaptsToSystem ? aidsOf(environment) : [];
  return {
    nemeses,
    minOperations,
    timeLimitSeconds,
    ...(caveats.length === 0 ? {} : { caveats }),
    ...(ending === undefined ? {} : { ending }),
    ...(leftOut.length === 0 ? {} : { leftOut }),
    ...(aids.length === 0 ? {} : { aids }),
    memory: run.memory.use,
  };
}

function policyOfRun({ nemesis, isOpenEnded, waive = [] }: Experiment): Policy {
  const keepsMajority = waive.includes('durability') ? 'the test waives durability' : undefined;
  return policyOf(nemesis, { isOpenEnded, keepsMajority });
}

/** A run is inconclusive if less than this share of the planned operations succeeds. */
const MIN_SHARE = 1 / 4;
/**
 * A thorough run spends much of its time in outages, so at most this many of its seconds count when the planned
 * operations are calculated.
 */
const THOROUGH_SECONDS = 120;

function minOperationsOf(
  experiment: Experiment,
  systemGroup: SystemGroup | undefined,
  { depth }: Policy,
): number {
  const { timeLimitSeconds, ratePerSecond } = experiment;
  const { minShare = MIN_SHARE, ratePerSecond: extraRate = 0 } = systemGroup ?? {};
  const allPerSecond = ratePerSecond + (experiment.extraWorkloads === undefined ? 0 : extraRate);
  const seconds = Math.min(timeLimitSeconds, depth === 'thorough' ? THOROUGH_SECONDS : Infinity);
  return experiment.minOperations ?? Math.floor(seconds * allPerSecond * minShare);
}

function describe(
  experiment: Experiment,
  minOperations: number,
  environment: Environment,
  startedAt: string,
): Omit<ExperimentRecord, 'model'> {
  const { timeLimitSeconds, ratePerSecond } = experiment;
  const besides = experiment.extraWorkloads;
  return {
    name: experiment.name,
    system: environment.system.name,
    environment: environment.name,
    environmentDescription: environment.description,
    nodes: experiment.nodes,
    workload: typeof experiment.workload === 'string' ? experiment.workload : experiment.workload.name,
    ...(besides === undefined ? {} : { besides }),
    nemeses: experiment.nemesis?.names ?? [],
    demandsEveryKind: true,
    seed: experiment.seed,
    timeLimitSeconds,
    concurrency: experiment.concurrency,
    ratePerSecond,
    startedAt,
    version: VERSION,
    operationTimeoutMs: experiment.operationTimeoutMs ?? OPERATION_TIMEOUT_MS,
    minOperations,
    hasRaftLogs: experiment.hasRaftLogs ?? true,
    hasLeader: environment.system.leadership !== 'none',
  };
}
