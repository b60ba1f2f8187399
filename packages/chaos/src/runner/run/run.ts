// Performs one chaos run on one cluster. In a run, clients call the system under test while the _nemesis_ injects
// faults. The _history_ records all of that, and _checkers_ judge it. The _environment_ provides the nodes, as
// processes, containers or remote machines. Any of these parts may hang or throw, since the system is being broken on
// purpose and users write much of the code. The run must still end, clean up, and leave its evidence behind.
//
// A _test_ is what the user writes, and an _experiment_ is that test with a seed and all defaults filled in. A _series_
// runs a test with consecutive seeds, each exactly once. Five calls lead here:
//
// 1. `runSeries` (`cli/run-command.ts`) prints each summary, shrinks a failure and returns the exit code.
// 2. `repeatTest` (`repeat-test.ts`) loops over the seeds until a run is invalid, and writes JUnit and Markdown.
// 3. `SeriesRunner.run` (`cli/series-runner.ts`) gives each run a new process that loads the test file.
// 4. `executeExperiment` (`run-experiment.ts`) creates the run's folder and environment, and afterwards stores results.
// 5. `Run.perform` goes through the phases: set-up, operations under faults, recovery, the final reads that show what
//    survived, and the wait for all nodes to agree.
//
// Four invariants hold. Every observation goes into the history, so `analyze` can reach the same verdict later. Every
// call into the test's code has a deadline. `tearDown` follows even a failed `perform`. No later error hides a
// violation that was already found.
//
// Read this file first, and then:
//
// - `setup/` validates the experiment. Its `call-guard.ts` times out calls into the environment or system that hang.
// - `monitoring/` watches the nodes: `await-start.ts` reports a node that never starts, `cluster-monitor.ts` follows
//   the leader, and `crash-monitor.ts` records exits that the runner did not cause. `record-assertions.ts` records
//   what `../assertions` finds in the nodes' logs and in the output of Antithesis' SDKs.
// - `load/` drives the clients. Its introduction is in `workload-runner.ts`.
// - `nemesis-driver.ts` tells the nemesis to plan and inject the faults, and stops it when the time is up.
// - `upgrade/` changes the versions of the nodes between the faults, if the system names two. The nemesis driver calls
//   it, and its introduction is in `rolling-upgrade.ts`.
// - `live-check.ts` feeds the checkers during the run, and `final-reads.ts` starts the last operations.
// - `aid-errors.ts` and `fatal-line.ts` decide from a node's log whether an _aid_ caused its failure. The aids are the
//   special disk and clock that the runner gives a node so that it can inject faults there.
// - `interrupt.ts` handles Ctrl-C. `recover-run.ts` reports a run whose process died after finding a violation.
// - `storing/` writes the run's folder, and its `analyze.ts` checks a stored run again.
// - `output/` prints the progress line and the summary.
// - `shrink/` searches for a shorter plan of faults that still fails.
import { setMaxListeners } from 'node:events';

import { ChaosError, messageOf } from '../../errors.ts';
import { attemptEach } from '../../util/attempt-each.ts';
import { firstAbort } from '../../util/first-abort.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { unlessAborted } from '../../util/unless-aborted.ts';
import { ClientNetwork } from '../clients/network/client-network.ts';
import type { Environment } from '../environment/environment.ts';
import type { Mistake } from '../environment/message-relay.ts';
import type { Assumption } from '../history/assumption.ts';
import type { NoteRecord } from '../history/event.ts';
import { hasReason, INTERRUPTED, type Reason, type ReasonCode } from '../history/reason.ts';
import { fileSink, Recorder } from '../history/recorder.ts';
import { noteOf, type Phase, type Rule, type RunEnd } from '../history/run-notes.ts';
import type { HistoryCheck } from '../verdict/history-check.ts';
import type { FinalState } from '../verdict/results.ts';
import { hasRecovered } from '../verdict/rules/liveness.ts';
import type { Workload } from '../workloads/workload.ts';
import { AidErrors } from './aid-errors.ts';
import { callFinalCheck } from './call-final-check.ts';
import { environmentReasons } from './environment-reasons.ts';
import { performFinalReads } from './final-reads.ts';
import { LiveCheck } from './live-check.ts';
import type { AcceptedWork } from './load/accepted-work.ts';
import { MissingDataHold } from './load/missing-data-hold.ts';
import { Rechecks } from './load/rechecks.ts';
import { StallMonitor } from './load/stall-monitor.ts';
import { connectorOf } from './load/test-client.ts';
import { watchWork } from './load/watch-work.ts';
import { WorkloadRunner } from './load/workload-runner.ts';
import { awaitNodes } from './monitoring/await-nodes.ts';
import { awaitSystem } from './monitoring/await-system.ts';
import { ClusterMonitor } from './monitoring/cluster-monitor.ts';
import { awaitConvergence } from './monitoring/convergence.ts';
import { CrashMonitor } from './monitoring/crash-monitor.ts';
import { formCluster } from './monitoring/form-cluster.ts';
import { recordAssertions } from './monitoring/record-assertions.ts';
import { recordTopology } from './monitoring/record-topology.ts';
import { NemesisDriver } from './nemesis-driver.ts';
import { MemoryMonitor } from './output/memory-monitor.ts';
import { Progress, type Output } from './output/progress.ts';
import type { RunDependencies } from './run-dependencies.ts';
import { describeEnd } from './setup/describe-end.ts';
import { describeRun } from './setup/describe-run.ts';
import type { Experiment } from './setup/experiment.ts';
import { untilView } from './setup/until-view.ts';

const SILENT: Output = { isTerminal: false, columns: 80, write: () => undefined };
export const START_TIMEOUT_MS = 30_000;
export const OPERATION_TIMEOUT_MS = 2000;
/** How much of the history stays in memory, in characters of its lines. */
const KEPT_CHARACTERS = 32 * 1_048_576;
const CHECK_INTERVAL_MS = 250;
const QUIET_MS = 3000;
/** After a late recovery, the clients continue for this long, so that they can observe any damage from the faults. */
const AFTER_RECOVERY_MS = 1000;

/**
 * Runs one test. It starts the nodes, lets clients work while the nemesis injects faults, waits until the healed system
 * accepts writes again, and performs the final reads. Checkers receive events as they are recorded. Call `tearDown`
 * even after a failure.
 */
export class Run {
  readonly recorder: Recorder;
  readonly monitor: ClusterMonitor;
  readonly memory = new MemoryMonitor();
  /** Problems of the run itself, which make it inconclusive. */
  readonly runErrors: Reason[] = [];
  readonly remarks: string[] = [];
  readonly assumptions: Assumption[] = [];
  /** When the run was stopped at a violation, in seconds since its start. */
  stoppedAtSeconds: number | undefined;
  finalState: FinalState | undefined;
  /** Set if the environment of a completed run failed to stop. Such a run has results even without a violation. */
  stopFailure: { readonly error: unknown } | undefined;
  readonly aids: AidErrors;
  readonly faults: NemesisDriver;
  readonly #experiment: Experiment;
  readonly #parts: RunDependencies;
  readonly #workload: Workload;
  readonly #environment: Environment;
  readonly #startTimeoutMs: number;
  readonly #progress: Progress;
  readonly #network: ClientNetwork;
  readonly #clients: WorkloadRunner;
  readonly #check: HistoryCheck;
  readonly #liveCheck: LiveCheck;
  readonly #stallMonitor: StallMonitor;
  readonly #assertions: ReturnType<typeof recordAssertions>;
  readonly #rechecks: Rechecks | undefined;
  /** Each is aborted with an error that ends the run, such as a mistake of a client or a checker. */
  readonly #failures: readonly AbortSignal[];
  /** Aborted by the caller, or by one of `#failures`. */
  readonly #interrupted: AbortSignal;
  /** Aborted by an interruption, or when the rest of the run could not change its verdict. */
  readonly #decided = new AbortController();
  /** Aborted when the operations under way are no longer awaited. */
  readonly #abandoned = new AbortController();
  #isViolated = false;
  readonly #over = new AbortController();
  readonly #neverUp = new Set<string>();
  #accepted: AcceptedWork | undefined;
  #isPerformed = false;
  #stopObserver = (): Promise<void> => Promise.resolve();

  constructor(experiment: Experiment, parts: RunDependencies) {
    const { folder, groups } = parts;
    const { timeLimitSeconds, seed, operationTimeoutMs = OPERATION_TIMEOUT_MS } = experiment;
    this.#experiment = experiment;
    this.#parts = parts;
    this.#startTimeoutMs = experiment.startTimeoutMs ?? START_TIMEOUT_MS;
    this.#workload = groups[0].workload;
    const keysSink = groups.length > 1 ? fileSink(folder.file('keys')) : null;
    this.recorder = new Recorder(fileSink(folder.file('history')), undefined, keysSink, KEPT_CHARACTERS);
    const { environment } = new CrashMonitor({ environment: parts.environment, recorder: this.recorder });
    this.#over.signal.addEventListener('abort', recordTopology(environment, this.recorder));
    const hasLinks = experiment.nemesis?.facilities?.includes('clients') === true;
    this.#network = new ClientNetwork(environment, hasLinks);
    this.#environment = environment;
    this.#check = parts.check;
    this.#liveCheck = new LiveCheck(parts.check, this.recorder);
    this.#stallMonitor = new StallMonitor(this.recorder);
    this.#assertions = recordAssertions(environment, this.recorder, folder);
    this.aids = new AidErrors(this.recorder, parts.policy.adaptsToSystem);
    this.monitor = new ClusterMonitor({
      environment,
      recorder: this.recorder,
      writtenAt: (node) => parts.check.view.service.through(node, 'write').takenAt,
    });
    this.#progress = new Progress({
      output: parts.output ?? SILENT,
      recorder: this.recorder,
      view: parts.check.view,
      leader: environment.system.leadership === 'none' ? undefined : () => this.monitor.leader,
      timeLimitSeconds,
    });
    this.#clients = new WorkloadRunner({
      groups,
      connector: this.#network.attach(connectorOf(experiment, operationTimeoutMs, folder.path)),
      recorder: this.recorder,
      readyTimeoutMs: this.#startTimeoutMs,
      seed,
      stallMonitor: this.#stallMonitor,
      system: this.#environment.system,
    });
    const { nowMs } = this.#clients;
    const watched = { view: parts.check.view, recorder: this.recorder, nowMs, signal: this.#decided.signal };
    // The runner counts the messages that it relays, and further reads would change that figure.
    const mayRecheck = !this.#waives('durability') && environment.relay === undefined;
    const rechecks = (this.#rechecks = mayRecheck ? Rechecks.of(this.#workload, watched) : undefined);
    this.faults = new NemesisDriver(experiment, {
      ...parts,
      environment,
      recorder: this.recorder,
      view: parts.check.view,
      progress: this.#progress,
      recoveryMs: this.#startTimeoutMs,
      idleMs: 5 * operationTimeoutMs,
      minOperations: () => this.minOperations,
      clients: this.#clients,
      nowMs,
      missingData: rechecks && new MissingDataHold(rechecks, environment, experiment.quietMs ?? QUIET_MS),
    });
    this.recorder.subscribe((event) => {
      // The runner has already waited longer for the stalled work than the rest of the run would, so it stops here.
      // After a failed change of version, the rest would only wait for the node that did not come up.
      if (['stall', 'failed-version'].includes(noteOf(event)?.kind ?? '')) this.#stop();
    });
    this.#failures = [parts.failure ?? [], this.#clients.misuse, this.#liveCheck.failure].flat();
    const stop = (this.#interrupted = firstAbort([parts.signal, ...this.#failures], this.#over.signal));
    // Every client adds a listener to these signals.
    setMaxListeners(0, this.#interrupted, this.#decided.signal);
    if (stop.aborted) this.#decided.abort();
    for (const next of [this.#decided, this.#abandoned])
      stop.addEventListener('abort', () => next.abort(stop.reason));
  }

  /**
   * How many operations must succeed. If the generator has ended or waited, that number cannot be derived from the
   * rate.
   */
  get minOperations(): number {
    return this.#clients.isLimitedByGenerator
      ? (this.#experiment.minOperations ?? 1)
      : this.#parts.minOperations;
  }

  /** Whether the history of a run that has failed can still prove a violation. */
  get hasEvidence(): boolean {
    const { phases, succeeded } = this.#check.view;
    if (!phases.has('main')) return false;
    return this.#clients.isHistoryFaithful && (succeeded > 0 || this.#check.isViolated());
  }

  /** Shows what the run waits for. */
  awaits(what: string): void {
    this.#progress.awaits(what);
  }

  async perform(): Promise<void> {
    this.#progress.start();
    // Ctrl-C also reaches the programs that the set-up runs, which then fail.
    await this.#setUp().catch((error: unknown) => {
      if (this.#interrupted.aborted) return;
      this.aids.startFailure = error;
      throw error;
    });
    this.#stallMonitor.start();
    const checking = setInterval(() => this.#checkSoFar(), CHECK_INTERVAL_MS);
    try {
      await this.#mainPhase();
      await this.#awaitRecovery();
      await this.#finalReads();
      await this.#checkConvergence();
    } finally {
      clearInterval(checking);
      this.#stallMonitor.stop();
    }
    this.memory.sample(this.recorder.now());
    for (const failure of this.#failures) failure.throwIfAborted();
    this.#isPerformed = true;
  }

  /** Stops everything that is still running; each step runs even if an earlier one fails. */
  async tearDown(): Promise<void> {
    if (this.#interrupted.aborted) this.runErrors.push(INTERRUPTED);
    this.#over.abort();
    this.recorder.abandonOpen('the run ended');
    const failures = await attemptEach([
      () => this.#clients.close().catch((error: unknown) => this.#report('run_failed', messageOf(error))),
      () => this.monitor.stop(),
      () => this.#network.close(),
      () => this.#stopObserver(),
      () => this.#stopEnvironment(),
      async () => this.#parts.guard.close(),
      async () =>
        this.#report('run_failed', ...(await callFinalCheck(this.#experiment, this.#parts.callTimeoutMs))),
      async () => this.#noteEnd(await this.#assertions.finish()),
      () => this.recorder.end(),
    ]);
    this.#progress.stop();
    // Check for misuse again. A client program may turn out only when it is closed to have never answered, or to have
    // answered too often.
    if (failures.length === 0) this.#clients.misuse.throwIfAborted();
    if (failures.length === 1 && failures[0] instanceof ChaosError) throw failures[0];
    if (failures.length > 0) throw new AggregateError(failures, messageOf(failures[0]));
  }

  async #stopEnvironment(): Promise<void> {
    await this.#environment.stop().catch((error: unknown) => {
      if (!this.#isPerformed) throw error;
      this.stopFailure = { error };
      // A failed stop makes the run inconclusive, because the last crashes and any problems of the set-up are found
      // only while the nodes stop.
      this.#report('run_failed', `the environment did not stop: ${messageOf(error)}`);
    });
  }

  #noteEnd(assertions: RunEnd['assertions']): void {
    this.runErrors.push(...environmentReasons(this.#environment));
    this.aids.explain(this, this.#environment, this.#check.view, [...this.#neverUp]);
    this.#report('run_failed', ...this.#parts.guard.problems);
    const end = describeEnd(this, {
      relay: this.#environment.relay,
      view: this.#check.view,
      failures: this.#failures,
      isPerformed: this.#isPerformed,
      ratePerSecond: this.#clients.isLimitedByGenerator ? undefined : this.#experiment.ratePerSecond,
    });
    this.#phase('end', 'the nodes have stopped', { end: { ...end, ...(assertions && { assertions }) } });
  }

  #report(code: ReasonCode, ...messages: readonly string[]): void {
    this.runErrors.push(...messages.map((message) => ({ code, message })));
  }

  #waives(rule: Rule): boolean {
    return this.#experiment.waive?.includes(rule) === true;
  }

  async #setUp(): Promise<void> {
    const environment = this.#environment;
    const { policy, observer, folder } = this.#parts;
    const run = describeRun(this.#experiment, environment, this.#workload, this.#startTimeoutMs, policy);
    this.#phase('set-up', 'starting the nodes', { run });
    environment.relay?.observe({
      now: () => this.recorder.now(),
      print: (line) => this.#progress.print(line),
      onMistake: (mistake) => this.#stopAt(mistake),
    });
    await this.faults.preflight();
    await unlessAborted(environment.start(), this.#interrupted);
    this.#assertions.follow();
    this.faults.upgrade?.noteVersions();
    this.awaits('the nodes to answer');
    await this.#network.open();
    await formCluster(environment, this.#startTimeoutMs, this.#interrupted);
    this.monitor.start();
    if (observer !== undefined) this.#stopObserver = observer(environment, this.recorder, folder);
    const absent = await awaitSystem(environment, {
      monitor: this.monitor,
      progress: this.#progress,
      timeoutMs: this.#startTimeoutMs,
      interrupted: this.#interrupted,
      misuse: this.#parts.guard.misuse,
    });
    if (absent === undefined) return;
    for (const { node, why } of absent) {
      this.#neverUp.add(node);
      this.#report('not_recovered', `${node} never came up: ${why}`);
    }
    if (!this.faults.plansUnderLoad) await this.faults.plan();
    this.awaits('the clients to connect');
    await this.#clients.open(this.#network.nodes, this.#interrupted);
    // Sync the disks, so that a power loss cannot destroy the data that the set-up wrote.
    await environment.disks?.sync();
  }

  /** Resolves when the faults are over. */
  async #injectFaults(signal: AbortSignal): Promise<void> {
    const { work, problem } = await watchWork({
      environment: this.#environment,
      workload: this.#workload,
      clients: this.#clients,
      recorder: this.recorder,
      check: this.#check,
      progress: this.#progress,
      nemesis: this.#experiment.nemesis,
      policy: this.#parts.policy,
      signal: this.#decided.signal,
    });
    if (problem !== undefined) {
      this.faults.required = [];
      return this.#report('not_recovered', problem);
    }
    this.#accepted = work;
    if (this.faults.plansUnderLoad) await this.faults.plan();
    const hooks = { leader: () => this.monitor.leader?.node, beforeFault: () => this.#clients.expectFault() };
    this.runErrors.push(...(await this.faults.run(hooks, this.#accepted, signal)));
  }

  async #mainPhase(): Promise<void> {
    if (this.#decided.signal.aborted) return;
    const { quietMs = QUIET_MS } = this.#experiment;
    this.#phase('main', 'operations and faults');
    const end = new AbortController();
    const endAll = (): void => end.abort();
    this.#decided.signal.addEventListener('abort', endAll, { once: true });
    const work = this.#clients.mainPhase({
      stopGenerating: end.signal,
      abortPending: this.#abandoned.signal,
      rechecks: this.#rechecks,
    });
    // A workload that fails ends the phase; its error is thrown below.
    work.catch(endAll);
    try {
      await this.#injectFaults(end.signal);
      if (!end.signal.aborted) {
        this.#phase('quiet', 'all faults are repaired', {
          nodes: this.#environment.nodes.map(({ id }) => id),
        });
        await pauseFor(quietMs, end.signal);
        if (this.#waives('liveness')) return;
        this.#progress.phase('waiting for writes', this.#startTimeoutMs);
        const { view } = this.#check;
        if (hasRecovered(view)) return;
        void work.then(endAll, endAll);
        if (await untilView(() => hasRecovered(view), this.#startTimeoutMs, end.signal, this.#clients.nowMs))
          await pauseFor(AFTER_RECOVERY_MS, end.signal);
      }
    } finally {
      end.abort();
      await work;
      this.#rechecks?.noteMissing();
    }
  }

  /**
   * Stops the run at a mistake of the tested program. The rest of the run would only repeat the mistake, and bury it
   * under timeouts.
   */
  #stopAt({ kind, node, description }: Mistake): void {
    if (this.#decided.signal.aborted || (kind === 'protocol' && this.#waives(kind))) return;
    // The crash monitor has recorded the exit, and the rules may excuse it.
    if (kind === 'exit' && !this.#liveCheck.isViolated()) return;
    if (kind === 'flood') this.#report('flooded', description);
    if (kind === 'protocol') this.recorder.note({ kind, node, description });
    this.#stop();
  }

  #stop(): void {
    this.stoppedAtSeconds = Math.round(this.recorder.now() / 1e6) / 1e3;
    this.#decided.abort();
    this.#abandoned.abort(new Error('the run was stopped'));
  }

  #checkSoFar(): void {
    this.#stallMonitor.tick();
    const now = this.recorder.now();
    this.memory.sample(now);
    const { stopAtFirstViolation: stops, output, onViolation } = this.#parts;
    const isAwaited = stops || output !== undefined || onViolation !== undefined;
    if (!isAwaited || this.#isViolated) return this.#liveCheck.flush();
    if (!this.#liveCheck.isViolated()) return;
    this.#isViolated = true;
    onViolation?.();
    const isOver = stops || this.#decided.signal.aborted;
    this.#progress.print(
      `A violation was found; ${isOver ? 'repairing all faults and stopping' : 'the run continues'}.`,
    );
    if (!stops) return;
    this.stoppedAtSeconds = Math.round(now / 1e6) / 1e3;
    this.#decided.abort();
  }

  /** A leader alone does not show that the cluster has recovered: a node may have crashed, or not have survived its restart. */
  async #awaitRecovery(): Promise<void> {
    this.#progress.phase('waiting for nodes', this.#startTimeoutMs);
    const awaited = this.#environment.nodes.filter(({ id }) => !this.#neverUp.has(id));
    const [{ signal }, { nowMs }] = [this.#decided, this.#clients];
    const absent = await awaitNodes(this.#environment, this.#startTimeoutMs, signal, awaited, nowMs);
    for (const { node, why } of absent)
      this.#report('not_recovered', `${node} is down after all faults were repaired: ${why}`);
  }

  async #finalReads(): Promise<void> {
    if (!hasReason(this.runErrors, 'not_recovered')) await this.#accepted?.awaitRest();
    if (this.#decided.signal.aborted) return;
    this.#phase('final reads', 'final reads of all keys');
    await performFinalReads(this, {
      experiment: this.#experiment,
      workload: this.#workload,
      clients: this.#clients,
      check: this.#check,
      progress: this.#progress,
      work: this.#accepted,
      nodes: this.#network.nodes,
      signal: this.#decided.signal,
    });
    const suspicion = this.#rechecks?.suspicion;
    if (suspicion === undefined) return;
    this.#checkSoFar();
    if (!this.#isViolated) this.#report('not_recovered', suspicion);
  }

  async #checkConvergence(): Promise<void> {
    if (this.#decided.signal.aborted) return;
    // The history keeps this name; `displayText` shows it as "convergence".
    this.#phase('last look', 'comparing the data of all nodes');
    this.finalState = await awaitConvergence(
      this.#environment,
      this.#decided.signal,
      undefined,
      this.#clients.nowMs,
    );
  }

  #phase(phase: Phase, description: string, facts: Pick<NoteRecord, 'run' | 'nodes' | 'end'> = {}): void {
    this.recorder.note({ kind: 'phase', description: `${phase}: ${description}`, phase, ...facts });
    this.#progress.phase(phase);
  }
}
