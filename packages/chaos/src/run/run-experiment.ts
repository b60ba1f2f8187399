import { randomBytes } from 'node:crypto';
import { once, setMaxListeners } from 'node:events';

import type { Ending, ExperimentRecord, Results } from '../check/results.ts';
import type { Environment } from '../environment/environment.ts';
import { ChaosError, messageOf } from '../errors.ts';
import type { HistoryEvent } from '../history/event.ts';
import { fileSink, Recorder } from '../history/recorder.ts';
import { anchorNow, toIso } from '../temporal.ts';
import { warnOfUnknownOptions } from '../unknown-names.ts';
import { VERSION } from '../version.ts';
import { recordRun } from '../live/record-run.ts';
import { planWork } from '../workload/plan-work.ts';
import { WorkloadRun } from '../workload/run-workload.ts';
import type { Experiment } from './experiment.ts';

import { awaitNodes } from './await-nodes.ts';
import { CallGuard } from './call-guard.ts';
import { guardEnvironment } from './guard-environment.ts';
import { checkExperiment } from './check-experiment.ts';
import { awaitUnity } from './ending.ts';
import { pauseFor } from '../pause-for.ts';
import { Progress, type Output } from './progress.ts';
import { judge } from './judge.ts';
import { RunFolder } from './run-folder.ts';
import { Watcher, type Leader } from './watcher.ts';

export interface RunOptions {
  /** The folder that holds the folders of all runs. */
  readonly store: string;
  /** Default: nothing is printed. */
  readonly output?: Output;
  /** When aborted, the run winds up: faults are undone, nodes stopped, and what was recorded is checked. */
  readonly signal?: AbortSignal;
  /** Keeps what the nodes stored, in the folder of the run. */
  readonly keepData?: boolean;
  /** Milliseconds for the search of the checker. Default 120,000. */
  readonly checkTimeLimitMs?: number;
  /** Gives the shell command that runs this again, for the report and the summary. Default: none is shown. */
  readonly command?: (environment: Environment) => string;
}

export interface RunOutcome {
  readonly folder: RunFolder;
  readonly experiment: ExperimentRecord;
  readonly results: Results;
  readonly history: readonly HistoryEvent[];
}

const SILENT: Output = { isTerminal: false, columns: 80, write: () => undefined };
const CALL_TIMEOUT_MS = 60_000;
const LEADER_TIMEOUT_MS = 30_000;

/**
 * Runs an experiment from the first process to the verdict. Whatever happens on the way, every fault is undone, the
 * environment is stopped, and what was recorded is kept and checked. Rejects if the cluster did not come up, or the
 * environment failed.
 */
export async function runExperiment(experiment: Experiment, options: RunOptions): Promise<RunOutcome> {
  warnOfUnknownOptions('runExperiment', options, {
    ...{ store: true, output: true, signal: true },
    ...{ keepData: true, checkTimeLimitMs: true, command: true },
  });
  checkExperiment(experiment);
  const instant = anchorNow();
  const folder = await RunFolder.create(options.store, experiment.name, instant);
  const { nodes, callTimeoutMs = CALL_TIMEOUT_MS } = experiment;
  const guard = new CallGuard();
  const place = {
    nodes,
    runId: randomBytes(4).toString('hex'),
    directory: folder.path,
    keepData: options.keepData ?? false,
  };
  const made = await guard
    .call('makeEnvironment()', { timeoutMs: 12 * callTimeoutMs }, () => experiment.makeEnvironment(place))
    .catch(async (error: unknown) => {
      await folder.remove();
      throw error;
    });
  const environment = guardEnvironment(made, guard, callTimeoutMs);
  await folder.becomeLatest();
  const record: ExperimentRecord = {
    ...describe(experiment, environment, toIso(instant)),
    ...(options.command === undefined ? {} : { command: options.command(environment) }),
  };
  const run = new Run(experiment, { environment, guard, folder }, options);
  try {
    await folder.writeJson('experiment', record);
    await run.perform();
  } finally {
    await run.windUp();
  }
  const { troubles, ending } = run;
  const laterNodes = environment.pool?.names.filter((name) => !nodes.includes(name)) ?? [];
  const final: ExperimentRecord = {
    ...record,
    ...(troubles.length === 0 ? {} : { troubles }),
    ...(laterNodes.length === 0 ? {} : { laterNodes }),
    ...(ending === undefined ? {} : { ending }),
  };
  await folder.writeJson('experiment', final);
  await folder.writeClocks(run.watcher.clocks);
  for (const id of [...nodes, ...laterNodes]) await folder.collectLog(id, environment.logFile(id));
  const material = { experiment: final, history: run.recorder.events, clocks: run.watcher.clocks };
  const results = await judge(folder, material, { timeLimitMs: options.checkTimeLimitMs });
  return { folder, experiment: final, results, history: run.recorder.events };
}

/** With fewer operations than this share of what the rate asks for, a run proves nothing. */
const MIN_SHARE = 1 / 3;
/** Those who want a lock wait most of the time. */
const MIN_SHARE_OF_LOCKS = 1 / 30;

function describe(experiment: Experiment, environment: Environment, startedAt: string): ExperimentRecord {
  const { timeLimitSeconds, ratePerSecond, besides } = experiment;
  const { keys } = planWork(experiment);
  const share = experiment.workload === 'lock' ? MIN_SHARE_OF_LOCKS : MIN_SHARE;
  const allPerSecond = ratePerSecond + (besides === undefined ? 0 : (keys?.ratePerSecond ?? 0));
  return {
    name: experiment.name,
    system: environment.system.name,
    environment: environment.name,
    environmentDescription: environment.description,
    nodes: experiment.nodes,
    workload: experiment.workload,
    model: experiment.workload === 'register' ? 'register' : 'kv',
    ...(besides === undefined ? {} : { besides }),
    nemeses: experiment.nemesis?.namesIn?.(environment) ?? experiment.nemesis?.names ?? [],
    seed: experiment.seed,
    timeLimitSeconds,
    concurrency: experiment.concurrency,
    ratePerSecond,
    startedAt,
    version: VERSION,
    operationTimeoutMs: experiment.operationTimeoutMs ?? 2000,
    minOperations: experiment.minOperations ?? Math.floor(timeLimitSeconds * allPerSecond * share),
    hasRaftLogs: experiment.hasRaftLogs ?? true,
  };
}

interface RunParts {
  readonly environment: Environment;
  readonly guard: CallGuard;
  readonly folder: RunFolder;
}

class Run {
  readonly recorder: Recorder;
  readonly watcher: Watcher;
  readonly troubles: string[] = [];
  ending: Ending | undefined;
  readonly #experiment: Experiment;
  readonly #environment: Environment;
  readonly #guard: CallGuard;
  readonly #callTimeoutMs: number;
  readonly #progress: Progress;
  readonly #clients: WorkloadRun;
  readonly #interrupted: AbortSignal;
  readonly #liveFile: string;
  readonly #neverUp = new Set<string>();
  /** Set while the nodes are looked at for the live page. */
  #endLive = (): Promise<void> => Promise.resolve();

  constructor(experiment: Experiment, { environment, guard, folder }: RunParts, options: RunOptions) {
    const { timeLimitSeconds, seed } = experiment;
    this.#experiment = experiment;
    this.#environment = environment;
    this.#guard = guard;
    this.#callTimeoutMs = experiment.callTimeoutMs ?? CALL_TIMEOUT_MS;
    this.#liveFile = folder.file('live');
    this.#interrupted = options.signal ?? new AbortController().signal;
    // Every client listens to it.
    setMaxListeners(0, this.#interrupted);
    const work = planWork(experiment);
    const keysSink = work.keys === undefined ? null : fileSink(folder.file('keys'));
    this.recorder = new Recorder(fileSink(folder.file('history')), undefined, keysSink);
    this.watcher = new Watcher({ environment, recorder: this.recorder });
    this.#progress = new Progress({
      output: options.output ?? SILENT,
      recorder: this.recorder,
      leader: () => this.watcher.leader,
      timeLimitSeconds,
    });
    this.#clients = new WorkloadRun({
      ...work,
      recorder: this.recorder,
      makeClient: experiment.makeClient,
      ratePerSecond: experiment.ratePerSecond,
      operationTimeoutMs: experiment.operationTimeoutMs ?? 2000,
      seed,
    });
  }

  async perform(): Promise<void> {
    this.#progress.start();
    await this.#setUp();
    await this.#mainPhase();
    await this.#awaitReturn();
    await this.#finalReads();
    await this.#lastLook();
  }

  /** Ends everything that may still go on; every step is taken, whatever becomes of the others. */
  async windUp(): Promise<void> {
    if (this.#interrupted.aborted) this.troubles.push('the run was interrupted');
    this.recorder.abandonOpen('the run ended');
    const steps = [
      () => this.#clients.close(),
      () => this.watcher.stop(),
      () => this.#endLive(),
      () => this.#environment.stop(),
      async () => this.#guard.close(),
      () => this.recorder.end(),
      () => this.#callWindUp(),
    ];
    const failures: unknown[] = [];
    for (const step of steps) await step().catch((error: unknown) => failures.push(error));
    this.#progress.stop();
    this.troubles.push(...this.#guard.troubles);
    if (failures.length === 1 && failures[0] instanceof ChaosError) throw failures[0];
    if (failures.length > 0) throw new AggregateError(failures, messageOf(failures[0]));
  }

  async #callWindUp(): Promise<void> {
    const limits = { timeoutMs: this.#callTimeoutMs };
    try {
      const troubles = await new CallGuard().call('windUp()', limits, () => this.#experiment.windUp?.());
      this.troubles.push(...(troubles ?? []));
    } catch (error) {
      this.troubles.push(`the experiment's windUp failed: ${messageOf(error)}`);
    }
  }

  async #setUp(): Promise<void> {
    const { leaderTimeoutMs = LEADER_TIMEOUT_MS } = this.#experiment;
    const environment = this.#environment;
    this.#phase('set-up', 'starting the nodes');
    await environment.start();
    this.watcher.start();
    if (environment.system.look !== undefined)
      this.#endLive = recordRun(environment, this.recorder, fileSink(this.#liveFile));
    if (this.#interrupted.aborted) return;
    const leader = await this.#awaitLeader(leaderTimeoutMs);
    if (leader === undefined) return;
    for (const { node, why } of await awaitNodes(environment, leaderTimeoutMs, this.#interrupted)) {
      this.#neverUp.add(node);
      this.troubles.push(`${node} never came up: ${why}`);
      this.#progress.say(`${node} never came up: ${why}.`);
    }
    const running = environment.nodes.length - this.#neverUp.size;
    this.#progress.say(`${running} nodes are running; ${leader.node} is the leader in term ${leader.term}.`);
    await this.#clients.open(environment.nodes);
  }

  /** Undefined if the run was interrupted. A mistake in `status` ends the wait at once. */
  async #awaitLeader(timeoutMs: number): Promise<Leader | undefined> {
    const { mistake } = this.#guard;
    const mistaken = once(mistake, 'abort').then(() => undefined);
    const leader = await Promise.race([
      this.watcher.waitForLeader(timeoutMs, this.#interrupted),
      mistaken,
    ]).catch((error: unknown) => {
      if (!this.#interrupted.aborted) throw error;
      return undefined;
    });
    mistake.throwIfAborted();
    return leader;
  }

  async #mainPhase(): Promise<void> {
    if (this.#interrupted.aborted) return;
    const { timeLimitSeconds, quietMs = 3000, nemesis } = this.#experiment;
    this.#phase('main', 'operations and faults');
    const end = new AbortController();
    const faults = new AbortController();
    const endAll = (): void => {
      end.abort();
      faults.abort();
    };
    this.#interrupted.addEventListener('abort', endAll, { once: true });
    const timer = setTimeout(() => faults.abort(), timeLimitSeconds * 1000 + (nemesis?.overtimeMs ?? 0));
    const work = this.#clients.mainPhase(end.signal, this.#interrupted);
    // A workload that fails ends the phase; its error is thrown below.
    work.catch(endAll);
    try {
      await Promise.all([this.#hurt(faults.signal), pauseFor(timeLimitSeconds * 1000, end.signal)]);
      if (!end.signal.aborted) {
        this.#phase('quiet', 'all faults are repaired');
        await pauseFor(quietMs, end.signal);
      }
    } finally {
      clearTimeout(timer);
      this.#interrupted.removeEventListener('abort', endAll);
      end.abort();
      await work;
    }
  }

  /** A nemesis that fails leaves a run that says little, not one that says nothing. */
  async #hurt(signal: AbortSignal): Promise<void> {
    const { nemesis, timeLimitSeconds } = this.#experiment;
    const start = this.recorder.now();
    const context = {
      environment: this.#environment,
      recorder: this.recorder,
      leader: () => this.watcher.leader?.node,
      elapsedMs: () => (this.recorder.now() - start) / 1e6,
      timeLimitMs: timeLimitSeconds * 1000,
      signal,
    };
    const isOver = once(signal, 'abort');
    const running = (async () => await nemesis?.run(context))();
    try {
      await Promise.race([running, isOver]);
      await new CallGuard().call('nemesis.run()', { timeoutMs: this.#callTimeoutMs }, () => running);
    } catch (error) {
      this.troubles.push(`the nemesis failed: ${messageOf(error)}`);
    }
  }

  /** A leader alone does not show that the cluster has recovered: a node may have crashed, or not have survived its restart. */
  async #awaitReturn(): Promise<void> {
    const { leaderTimeoutMs = LEADER_TIMEOUT_MS } = this.#experiment;
    const { system, pool, nodes } = this.#environment;
    const awaited = {
      system,
      nodes: nodes.filter(({ id }) => !this.#neverUp.has(id)),
      ...(pool && { pool }),
    };
    for (const { node, why } of await awaitNodes(awaited, leaderTimeoutMs, this.#interrupted))
      this.troubles.push(`${node} is down after all faults were repaired: ${why}`);
  }

  async #finalReads(): Promise<void> {
    if (this.#interrupted.aborted) return;
    this.#phase('final reads', 'final reads of all keys');
    const unread = await this.#clients.finalReads(this.#interrupted);
    if (unread > 0 && !this.#interrupted.aborted)
      this.troubles.push(`${unread} keys could not be read at the end, after all faults were repaired`);
    if (!(await this.#clients.comeToRest(this.#interrupted)))
      this.troubles.push('leases did not end, or a watch did not catch up, after all faults were repaired');
  }

  async #lastLook(): Promise<void> {
    if (this.#interrupted.aborted) return;
    this.#phase('last look', 'comparing the data of all nodes');
    this.ending = await awaitUnity(this.#environment, this.#interrupted);
  }

  #phase(name: string, description: string): void {
    this.recorder.note({ kind: 'phase', description: `${name}: ${description}` });
    this.#progress.phase(name);
  }
}
