// Takes an experiment from its description to its verdict. It validates the experiment, makes the folder of the run and
// the environment, and lets a `Run` perform the phases. Then it stores the records, finishes the checks, and writes the
// results and the report. `analyze.ts` repeats those last steps from the folder alone.
import { randomBytes } from 'node:crypto';

import { z } from 'zod';

import { ChaosError } from '../../errors.ts';
import { definedOf } from '../../util/defined-of.ts';
import { printableOutput, type Output } from '../../util/printable-output.ts';
import { anchorNow, toIso } from '../../util/temporal.ts';
import { checkOptions, expecting, OPTIONAL, type FieldsOf } from '../../util/parse-definition.ts';
import { VERSION } from '../../version.ts';
import type { Aid, Environment } from '../environment/environment.ts';
import type { HistoryEvent } from '../history/event.ts';
import { INTERRUPTED, type Reason } from '../history/reason.ts';
import { storeTroubles } from '../history/troubles.ts';
import { policyOf, type Policy } from '../nemesis/interface/policy.ts';
import { HistoryCheck } from '../verdict/history-check.ts';
import type { ExperimentRecord, Results } from '../verdict/results.ts';
import { builtInOptions } from '../workloads/built-in.ts';
import { resolveWorkload } from '../workloads/resolve-workload.ts';
import { planGroups, type SystemGroup } from './load/plan-groups.ts';
import { runAndRepeat, type Attempt, type AttemptFacts, type Restrictions } from './repeat-run.ts';
import type { RunObserver } from './run-dependencies.ts';
import { OPERATION_TIMEOUT_MS, Run, START_TIMEOUT_MS } from './run.ts';
import { CallGuard } from './setup/call-guard.ts';
import { checkEnvironment, checkExperiment } from './setup/check-experiment.ts';
import type { Experiment } from './setup/experiment.ts';
import { guardEnvironment } from './setup/guard-environment.ts';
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

const REUSED_TEST: Reason = {
  code: 'reused_test',
  message:
    'a violation may be due to state that the test has kept from the first run; run the test file with seaworthy-chaos, or follow the advice under "Assumed" so that the test runs only once',
};

/** The general runner behind the public `runExperiment`, which documents it. */
export async function executeExperiment(
  experiment: Experiment,
  options: RunOptions,
  extensions: RunExtensions = {},
): Promise<RunOutcome> {
  checkOptions('runExperiment', runOptions, options);
  checkExperiment(experiment);
  const printing = { ...options, ...(options.output && { output: printableOutput(options.output) }) };
  return await runAndRepeat(
    (restrictions) => attemptExperiment(experiment, printing, restrictions, extensions),
    printing,
  );
}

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

/** Performs one run on one cluster. An error is returned as part of the result instead of being thrown. */
export async function attemptExperiment(
  experiment: Experiment,
  options: RunOptions,
  restrictions: Restrictions,
  extensions: RunExtensions,
): Promise<Attempt> {
  const facts: AttemptFacts = { aids: [], lateSetUps: [], hasServed: false, hasWritten: false };
  return await runOnce(experiment, options, restrictions, extensions, facts).then(
    (outcome) => ({ ...facts, outcome }),
    (error: unknown) => ({ ...facts, error }),
  );
}

async function runOnce(
  experiment: Experiment,
  options: RunOptions,
  {
    afterOutage,
    assumptions,
    withheld,
    awaited,
    hasLateWrites = false,
    mustServe = false,
    isReused = false,
    unexplained,
  }: Restrictions,
  { observer, planGroup, checkLogs, runCheckers, failure, onViolation }: RunExtensions,
  facts: AttemptFacts,
): Promise<RunOutcome> {
  const { callTimeoutMs = CALL_TIMEOUT_MS } = experiment;
  const policy = policyOfRun(experiment, afterOutage !== undefined);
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
  const startTimeoutMs = experiment.startTimeoutMs ?? START_TIMEOUT_MS;
  const isGiven = (facility: string): boolean => !withheld.some((aid) => aid === facility);
  const environmentOptions = {
    startTimeoutMs,
    signal,
    onWaiting: (what: string) => onWaiting(what),
    nodes: experiment.nodes,
    runId: randomBytes(4).toString('hex'),
    directory: folder.path,
    keepData: options.keepData ?? false,
    facilities: experiment.nemesis?.facilities?.filter(isGiven) ?? [],
    ...(withheld.length > 0 && { withheld }),
    ...(awaited.length > 0 && { awaited }),
  };
  const made = await guard
    .call('makeEnvironment()', { timeoutMs: 12 * callTimeoutMs }, async () =>
      checkEnvironment(await experiment.makeEnvironment(environmentOptions)),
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
  const plannedMinimum = minOperationsOf(experiment, systemGroup, policy);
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
      mustServe,
      check,
      stopAtFirstViolation,
      stopsAtMissingWrite: stopAtFirstViolation && !hasLateWrites,
      policy,
      minOperations: plannedMinimum,
    },
  );
  facts.directory = folder.path;
  run.assumptions.push(...assumptions);
  if (unexplained !== undefined) run.runErrors.push(unexplained);
  if (isReused && builtInOptions(groups[0].workload) === undefined) run.runErrors.push(REUSED_TEST);
  onWaiting = (what) => run.awaits(what);
  const stopStamping = stampLogs(made, run.recorder, folder);
  // None of these errors hides a violation. If no violation is found, the run throws the last of them.
  const errors: unknown[] = [];
  const note = (error: unknown): void => void errors.push(error);
  let record: ExperimentRecord | undefined;
  try {
    await folder.becomeLatest();
    record = {
      ...describe({ ...experiment, nodes }, plannedMinimum, environment, toIso(instant)),
      ...recordOfWorkload(workload),
      ...(options.command === undefined ? {} : { command: options.command(environment, folder.path) }),
    };
    await folder.writeJson('experiment', record);
    await run.perform();
  } catch (error) {
    note(error);
  }
  // Some environments write their log files only as they stop, which says nothing about the times of the lines.
  stopStamping();
  facts.hasServed = run.hasServed;
  facts.suspicion = run.suspicion;
  facts.hasWritten = check.view.service.hasAnsweredWrite;
  if (policy.adaptsToSystem) facts.aids = aidsOf(made).filter(isGiven);
  const endedAtSeconds = Math.round(run.recorder.now() / 1e6) / 1e3;
  await run.tearDown().then(() => (facts.lateSetUps = made.lateSetUps ?? []), note);
  if (failure?.aborted === true) note(failure.reason);
  if (record === undefined || (errors.length > 0 && !run.hasEvidence)) throw errors.at(-1);
  const laterNodes = environment.pool?.names.filter((name) => !nodes.includes(name)) ?? [];
  for (const id of [...nodes, ...laterNodes])
    await (async () => await folder.collectLog(id, environment.logFile(id)))().catch(note);
  const { finalState: ending, minOperations } = run;
  const isCutShort = errors.length > 0 && !check.view.phases.has('last look');
  const stoppedAtSeconds = run.stoppedAtSeconds ?? (isCutShort ? endedAtSeconds : undefined);
  const runErrors = [
    ...[...new Set(errors)].map(reasonOfFailure),
    ...run.runErrors.filter((reason) => reason !== INTERRUPTED || errors.length === 0),
  ];
  const { required: nemeses, leftOut, timeLimitSeconds } = run.faults;
  const logCheck = checkLogs ?? made.system.checkLogs;
  const caveats = [
    ...run.remarks,
    ...(environment.caveats ?? []).flatMap(({ text, without }) => (without ? [] : text)),
  ];
  // Do not list the clock as an aid of a Node.js program. Such a program always gets the module that controls its
  // clock, whichever faults the run has.
  const aids = facts.aids.filter((aid) => aid !== 'clock' || made.system.runtime !== 'node');
  const final: ExperimentRecord = {
    ...record,
    ...(logCheck === undefined && { areLogsUnchecked: true }),
    nemeses,
    minOperations,
    ...(runErrors.length === 0 ? {} : storeTroubles(runErrors)),
    timeLimitSeconds,
    ...definedOf({ afterOutage, caveats: caveats.length === 0 ? undefined : caveats }),
    ...(laterNodes.length === 0 ? {} : { laterNodes }),
    ...(ending === undefined ? {} : { ending }),
    ...(stoppedAtSeconds === undefined ? {} : { stoppedAtSeconds }),
    ...(leftOut.length === 0 ? {} : { leftOut }),
    ...(aids.length === 0 ? {} : { aids }),
    memory: run.memory.use,
  };
  let events = run.recorder.isComplete ? run.recorder.events : undefined;
  const history = events ?? folder.history();
  const records = { experiment: final, workload, check, history, clocks: run.monitor.clocks };
  const results = await concludeAndStore(folder, records, { checkLogs: logCheck, runCheckers }, errors);
  if (run.stopFailure !== undefined && results.verdict !== 'invalid') {
    output?.write(`The clean-up failed. The report of the run is ${folder.file('report')}\n`);
    throw run.stopFailure.error;
  }
  return {
    folder,
    experiment: final,
    results,
    get history() {
      return (events ??= [...history]);
    },
  };
}

/** `needsOperator`: an earlier run has shown that the system does not recover from an outage by itself. */
function policyOfRun({ nemesis, isOpenEnded, waive = [] }: Experiment, needsOperator: boolean): Policy {
  const waived = waive.includes('durability') ? 'the test waives durability' : undefined;
  const keepsMajority = needsOperator ? 'the system waits for an operator after an outage' : waived;
  return policyOf(nemesis, { isOpenEnded, keepsMajority });
}

function aidsOf({ disks, hasReplacedClocks }: Environment): Aid[] {
  const has = { disk: disks?.wereMade, clock: hasReplacedClocks };
  return (['disk', 'clock'] as const).filter((aid) => has[aid] === true);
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
