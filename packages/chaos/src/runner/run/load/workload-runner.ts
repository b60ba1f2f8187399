// Drives the clients of a run. The checkers can judge only what the history shows, so this code must record each answer
// faithfully, and must not mistake a system that is merely late for one that has lost data.
//
// A _workload_ defines the operations of a test: its _generator_ chooses the next one, and its _checker_ judges the
// recorded history. A _process_ is one logical client. A _group_ is a workload with its processes and its rate. A _job_
// is an acknowledged write that the system completes in the background. _Final reads_ are the operations after the last
// fault, which show what survived. `Run` calls the phases in order: `open`, `mainPhase`, `finalReads`, `drain` and
// `close`.
//
// Three invariants hold. A process has at most one open operation, whose invocation is recorded before the client is
// called. A write that throws or times out is recorded as `info` (outcome unknown), since it may still take effect.
// Time in which the runner itself was blocked does not count against the system.
//
// Read this file first, for the loop of each process. Then read:
//
// - `plan-groups.ts` assigns workloads to processes.
// - `connection-pool.ts` connects each process, retries the client's `setup`, enforces timeouts, and replaces a
//   connection that has failed. `test-client.ts` adapts a client from `makeClient` to it.
// - `completion-validator.ts` rejects a client's result that has the wrong shape, before a checker can misread it.
//   `locate-misuse.ts` adds the node and the latest fault to that error.
// - `fault-follower.ts` tells the generators about faults and leaders. `standby.ts` holds back the last idle process of
//   a node that has stopped answering. The other processes may be blocked on the old leader, but this one can test the
//   first moments of the new leader.
// - `read-reserve.ts` keeps one process idle with a read, which a fault sends at the moment of its choice.
// - `stall-monitor.ts` detects that the runner's event loop was blocked, and offers a clock that leaves out the blocked
//   time, so that deadlines do not expire because of it.
// - `accepted-work.ts` waits between faults until jobs are done, which exposes a stuck worker. `watch-work.ts` sets
//   that up, and `work-probes.ts` asks whether a job is done, usually through the workload's `done`.
// - `rechecks.ts` reads keys again between faults, to find out which fault lost a write. `missing-writes.ts` tracks
//   what those reads lack, and `missing-data-hold.ts` delays the next fault while a write is missing.
// - `node-comparer.ts` repeats each final read on every node until their answers agree or the time is up.
//   `add-readers.ts` provides its processes.
// - `settle.ts` waits for the system to settle, and performs the final operations. `final-rounds.ts` repeats a list of
//   them, and asks a test's own checker about each new answer through `checker-answer.ts`. `repeat-answers.ts` repeats
//   the last reads of a generator. `patience.ts` is a deadline that is extended as long as the system makes progress.
import { setMaxListeners } from 'node:events';
import { performance } from 'node:perf_hooks';

import { ChaosError, describeClientError } from '../../../errors.ts';
import { isSwitchedOff } from '../../../util/heuristics.ts';
import { pauseFor } from '../../../util/pause-for.ts';
import { unlessAborted } from '../../../util/unless-aborted.ts';
import type { Connector } from '../../clients/connector.ts';
import type { NodeAddress } from '../../environment/environment.ts';
import type { SystemUnderTest } from '../../environment/system.ts';
import { isWait } from '../../generators/generator.ts';
import { completedOperation, type CompletedOperation } from '../../history/completed-operation.ts';
import type { OperationEvent } from '../../history/event.ts';
import type { Operation } from '../../history/operation.ts';
import type { Completion, Recorder } from '../../history/recorder.ts';
import { noteOf } from '../../history/run-notes.ts';
import { DEFAULT_READS, isReadOnlyTransaction } from '../../history/writes.ts';
import type { ClientControl } from '../../nemesis/interface/fault.ts';
import { RATE_LIMIT_MS } from '../../workloads/confirmation.ts';
import { CONVERGENCE_MS } from '../../workloads/options.ts';
import { RunningWorkload } from '../../workloads/running-workload.ts';
import { Stagger } from '../../workloads/stagger.ts';
import type { ClientActivity } from '../../workloads/workload.ts';
import { addReaders } from './add-readers.ts';
import { CompletionValidator } from './completion-validator.ts';
import { ConnectionPool, RETRY_MS } from './connection-pool.ts';
import { FaultFollower } from './fault-follower.ts';
import { FinalAnswers } from './final-answers.ts';
import { locateMisuse } from './locate-misuse.ts';
import { NodeComparer } from './node-comparer.ts';
import type { Rechecks } from './rechecks.ts';
import { ReadReserve } from './read-reserve.ts';
import type { StallMonitor } from './stall-monitor.ts';
import { Standby } from './standby.ts';
import type { Read } from './work-probes.ts';

/** A workload, and the client processes that perform it. */
export interface Group {
  readonly workload: ClientActivity;
  readonly processes: number;
  /** Operations per second, for all of the group's processes together. */
  readonly ratePerSecond: number;
  /** How many keys the workload uses at a time. */
  readonly keys?: number | undefined;
  /** Marks the group's events as `beside`, so that they go to different checkers than the events of the main group. */
  readonly isBeside?: boolean;
}

export interface WorkloadRunnerOptions {
  /**
   * Processes are numbered in the order of the groups. The first group is the main group, whose final reads are used to
   * compare the nodes.
   */
  readonly groups: readonly [Group, ...Group[]];
  readonly connector: Connector;
  readonly recorder: Recorder;
  /** How long the set-up, an initial or a final operation is retried. Default 30,000. */
  readonly readyTimeoutMs?: number | undefined;
  readonly seed: number;
  /** Without a stall monitor, the waits make no allowance for stalls of the runner. */
  readonly stallMonitor?: StallMonitor;
  /** If the system elects its leader, the clients react to elections. */
  readonly system?: Pick<SystemUnderTest, 'leadership' | 'electionTimeoutMs'>;
}

export interface MainPhaseSignals {
  /** No further operation begins once it is aborted. */
  readonly stopGenerating: AbortSignal;
  /** Aborts the operations that are under way. */
  readonly abortPending: AbortSignal;
  /** The reads that the main group makes between two faults. */
  readonly rechecks?: Rechecks | undefined;
}

interface RunningGroup extends Omit<Group, 'processes'> {
  readonly processes: readonly number[];
  readonly running: RunningWorkload;
  readonly validator: CompletionValidator;
}

/** The nodes that final reads are compared on. */
export interface ComparedNodes {
  readonly nodes: readonly NodeAddress[];
  /** The nodes that must answer. */
  readonly required: readonly string[];
}

type Marks = Pick<OperationEvent, 'final' | 'comparison'>;

const UNRECORDABLE = { type: 'info', error: 'the client returned what cannot be recorded' } as const;

/** After the final operations, the `drain` of each workload must end within this time. */
const DRAIN_MS = 25_000;
/** The final operations may take twice as long as the main phase did, and this much longer. */
const FINAL_MS = 120_000;
/** The longest that a failover takes, in election timeouts. */
const FAILOVER_TIMEOUTS = 2;
/**
 * The raised rate, as a multiple of the test's rate. Each process still waits for its answer, so a slow system is not
 * overloaded.
 */
const RAISED_RATE = 20;

/** Runs the workload through the phases of a run, with one client per process. */
export class WorkloadRunner implements ClientControl {
  /** The clock of all waits for the system. */
  readonly nowMs: () => number;
  readonly finals = new FinalAnswers();
  readonly #options: WorkloadRunnerOptions;
  readonly #clients: ConnectionPool;
  readonly #groups: readonly RunningGroup[];
  readonly #main: RunningGroup;
  readonly #processes: number[] = [];
  readonly #misuse = new AbortController();
  readonly #readyTimeoutMs: number;
  readonly #standby: Standby | undefined;
  readonly #follower: FaultFollower;
  readonly #reserve: ReadReserve;
  #held: Promise<unknown> | undefined;
  /** The operations of the main phase that are under way. */
  readonly #performing = new Set<Promise<unknown>>();
  #rateFactor = 1;
  #nodes = 0;
  #isLimited = false;
  #hasSucceeded = false;
  /** Whether reads about jobs were answered. Like repetitions, they may have used up a rate limit. */
  #hasPolled = false;
  /**
   * The extra time for the final operations of an application. After a fault of a dependency, the connection pools of its
   * services may be full of dead connections, and each attempt clears only one of them.
   */
  #extraFinalMs = 0;

  constructor(options: WorkloadRunnerOptions) {
    const { connector, readyTimeoutMs = 30_000, seed, system, stallMonitor } = options;
    this.nowMs = stallMonitor?.runningMs ?? (() => performance.now());
    const onMisuse = (error: unknown): void => this.#misuse.abort(error);
    [this.#options, this.#readyTimeoutMs] = [options, readyTimeoutMs];
    const elects = system !== undefined && (system.leadership ?? 'elected') === 'elected';
    this.#standby = elects ? new Standby(FAILOVER_TIMEOUTS * system.electionTimeoutMs) : undefined;
    this.#groups = options.groups.map((group) => {
      const { workload, keys } = group;
      const processes = Array.from({ length: group.processes }, (_, at) => this.#processes.length + at);
      this.#processes.push(...processes);
      return {
        ...group,
        processes,
        running: new RunningWorkload(
          workload,
          { seed, processes, keys, stalls: stallMonitor?.stalls },
          onMisuse,
        ),
        validator: new CompletionValidator(workload, connector.acceptsDriverBooleans),
      };
    });
    this.#main = this.#groups[0] as RunningGroup;
    this.#clients = new ConnectionPool({
      connector,
      processes: this.#processes.length,
      workloadOf: (process) => this.#groupOf(process).workload,
      readyTimeoutMs,
      onMisuse,
    });
    this.#reserve = new ReadReserve(this.#main, this.#clients, (operation) => this.#onlyReads(operation));
    this.#follower = new FaultFollower(this.#standby, (faults) => {
      for (const { running } of this.#groups) running.observeFaults(faults);
    });
    options.recorder.subscribe((event) => {
      if (noteOf(event)?.kind === 'services') this.#extraFinalMs = 3 * readyTimeoutMs;
      this.#follower.observe(event);
    });
  }

  /**
   * Aborted once a client has returned a result that cannot be recorded (`bad_client`), or a generator has failed
   * (`bad_test`). The error is the abort reason. The run must then stop.
   */
  get misuse(): AbortSignal {
    return this.#misuse.signal;
  }

  /**
   * False if the history may not reflect the system's answers, because a client has mixed up its answers or has never
   * returned a value.
   */
  get isHistoryFaithful(): boolean {
    return !this.#clients.hasMixedUp && this.#groups.every(({ validator }) => validator.hasValues);
  }

  /** Whether the generator has ended or waited, so that the rate does not tell how many operations to expect. */
  get isLimitedByGenerator(): boolean {
    return this.#isLimited;
  }

  /** Sets the clients up and performs the initial operations. */
  async open(
    nodes: readonly NodeAddress[],
    signal: AbortSignal = new AbortController().signal,
  ): Promise<void> {
    this.#nodes = nodes.length;
    for (const { running } of this.#groups) running.start();
    this.misuse.throwIfAborted();
    await this.#clients.open(nodes, signal);
    for (const operation of this.#main.running.initial()) {
      const outcome = await this.#retry(0, operation, {}, this.#readyTimeoutMs, signal);
      this.misuse.throwIfAborted();
      if (outcome.type !== 'ok' && !signal.aborted)
        throw new ChaosError(
          'environment_failed',
          `the initial operation ${operation.f} did not succeed within ${this.#readyTimeoutMs} ms: ${outcome.error ?? outcome.type}`,
        );
    }
    this.#clients.moveBack();
  }

  /** Runs all processes until `stopGenerating` is aborted, then waits for pending operations. */
  async mainPhase(signals: MainPhaseSignals): Promise<void> {
    setMaxListeners(0, signals.stopGenerating, signals.abortPending);
    const burstsFrom = isSwitchedOff('bursts') ? undefined : performance.now();
    this.#reserve.open((process, operation) => this.#perform(process, operation, {}, signals.abortPending));
    await Promise.all(this.#processes.map((process) => this.#runProcess(process, signals, burstsFrom)));
    await this.#reserve.close();
    if (!signals.abortPending.aborted) this.#expectValues();
  }

  /**
   * Performs the final operations, spread over all processes, and returns how many of them did not succeed. Each
   * read-only operation is first compared across the nodes in `compared`. A `list` replaces the workload's own final
   * operations.
   */
  async finalReads(
    signal: AbortSignal,
    compared?: ComparedNodes,
    list?: readonly Operation[],
  ): Promise<number> {
    const comparer = compared && this.#hasSucceeded ? this.#comparerOf(compared, signal) : undefined;
    const end = this.nowMs() + 2 * this.#main.running.timeMs + FINAL_MS + this.#extraFinalMs;
    // If no operation has ever succeeded, retrying the final reads would only waste time.
    const patienceMs = this.#hasSucceeded ? this.#readyTimeoutMs + this.#extraFinalMs : 0;
    let unread = 0;
    if (list !== undefined) this.#main.running.restartFinal(list);
    const perform = async (process: number, operation: Operation, isMain: boolean): Promise<boolean> => {
      const isRead = isMain && this.#onlyReads(operation);
      if (isRead) await comparer?.compare(operation);
      const retryMs = Math.max(patienceMs, this.finals.has(operation) || this.#hasPolled ? RATE_LIMIT_MS : 0);
      const outcome = await this.#retry(process, operation, { final: true }, retryMs, signal);
      if (isMain) this.finals.add(operation, outcome, isRead);
      if (isRead && outcome.type === 'ok') comparer?.observe(operation, outcome.result);
      return outcome.type === 'ok';
    };
    const run = async (running: RunningWorkload, process: number): Promise<void> => {
      while (!signal.aborted && !this.misuse.aborted) {
        const next = running.nextFinal(process);
        if (next === null) return;
        if (this.nowMs() > end) return this.#misuse.abort(running.endlessFinal());
        if (isWait(next)) await pauseFor(Math.min(next.waitMs, FINAL_MS), signal);
        else if (!(await perform(process, next, running === this.#main.running))) {
          // Give up on the final operations. The generator might return the same operation forever, and the run is
          // already inconclusive.
          unread++;
          running.abandonFinal();
        }
        // Yield to the event loop. A client that answers immediately would otherwise prevent timers and signals from
        // being handled.
        await new Promise(setImmediate);
      }
    };
    await Promise.all(
      this.#groups.flatMap((group) =>
        this.#finalProcesses(group).map((process) => run(group.running, process)),
      ),
    );
    if (!signal.aborted) this.#expectValues();
    return unread;
  }

  /** Repeats a final read until it succeeds. The checkers do not see it. */
  readAgain(operation: Operation, signal: AbortSignal): Promise<CompletedOperation> {
    const patienceMs = Math.max(this.#readyTimeoutMs, RATE_LIMIT_MS);
    return this.#retry(0, operation, { comparison: 'recheck' }, patienceMs, signal);
  }

  /**
   * The final operations that the workload lists, and those of them that may change something. The list is empty if they
   * come from a generator, since a generator decides for itself when to stop.
   */
  get listedFinals(): { readonly list: readonly Operation[]; readonly writes: readonly Operation[] } {
    const list = this.#hasSucceeded ? this.#main.running.listedFinals() : [];
    return { list, writes: list.filter((operation) => !this.#onlyReads(operation)) };
  }

  /** Performs the `drain` of each workload; returns false on timeout. */
  async drain(signal: AbortSignal): Promise<boolean> {
    const end = this.nowMs() + DRAIN_MS;
    while (!signal.aborted) {
      const last = this.#processes.flatMap((process) => {
        const next = this.#groupOf(process).running.nextOfDrain(process);
        return next === null || isWait(next) ? [] : [this.#perform(process, next, {}, signal)];
      });
      if (last.length === 0) return true;
      if (this.nowMs() > end) return false;
      await Promise.all([...last, pauseFor(100, signal)]);
    }
    return true;
  }

  close(): Promise<void> {
    return this.#clients.close();
  }

  /**
   * Tells the generator that a fault is being injected. The history will show that fault only once it has taken effect.
   */
  expectFault(): void {
    this.#follower.expect();
  }

  async holdDuring<Result>(step: () => Promise<Result>): Promise<Result> {
    const running = step().finally(() => (this.#held = undefined));
    this.#held = Promise.allSettled([running]);
    return await running;
  }

  reserveRead(node: string, step: (read: (() => void) | undefined) => Promise<void>): Promise<void> {
    return this.#reserve.during(node, step);
  }

  async raiseRateDuring(step: () => Promise<void>): Promise<void> {
    this.#rateFactor = RAISED_RATE;
    await step().finally(() => (this.#rateFactor = 1));
  }

  /**
   * Holds the clients while `step` runs. The step begins once their open operations have ended, and its reads are not
   * recorded.
   */
  async readAlone<Result>(step: (read: Read) => Promise<Result>, signal: AbortSignal): Promise<Result> {
    const read: Read = async (operation) => {
      const returned = await this.#clients
        .invoke(0, structuredClone(operation), signal)
        .catch((error: unknown) => {
          throw new Error(describeClientError(error));
        });
      const { type, value = null, error = type } = this.#main.validator.validate(operation, returned);
      if (type !== 'ok') throw new Error(error);
      this.#hasPolled = true;
      return value;
    };
    // Try the next node after a failure, because the node of the first process may be a standby that serves no reads.
    const readAnywhere: Read = (operation) =>
      read(operation).catch((error: unknown) => {
        this.#clients.moveOn(0);
        throw error;
      });
    return await this.holdDuring(async () => {
      await Promise.allSettled(this.#performing);
      return await step(readAnywhere).finally(() => this.#clients.moveBack());
    });
  }

  /**
   * The processes that make the final reads. By default, the built-in workloads for transactions and single keys may
   * have more processes than the client's pool has connections. Any process can make their final reads, so the
   * processes that get no connection are skipped.
   */
  #finalProcesses({ workload, processes }: RunningGroup): readonly number[] {
    const isShared =
      (workload.isolation ?? workload.storeModel) !== undefined && workload.options !== undefined;
    return isShared ? processes.filter((process) => !this.#clients.isStarved(process)) : processes;
  }

  #onlyReads(operation: Operation): boolean {
    const { reads = DEFAULT_READS } = this.#main.workload;
    return reads.includes(operation.f) || isReadOnlyTransaction(operation);
  }

  #comparerOf({ nodes, required }: ComparedNodes, signal: AbortSignal): NodeComparer {
    const { convergenceMs = CONVERGENCE_MS } = this.#main.workload;
    return new NodeComparer({
      processes: addReaders(this.#clients, this.#processes.length, nodes),
      required,
      convergenceMs,
      nowMs: this.nowMs,
      read: (process, operation, comparison) => this.#perform(process, operation, { comparison }, signal),
      signal,
    });
  }

  /** The readers that compare the nodes belong to the main group. */
  #groupOf(process: number): RunningGroup {
    return this.#groups.find(({ processes }) => processes.includes(process)) ?? this.#main;
  }

  async #runProcess(
    process: number,
    { stopGenerating, abortPending, rechecks: given }: MainPhaseSignals,
    burstsFrom: number | undefined,
  ): Promise<void> {
    const { running, processes, ratePerSecond } = this.#groupOf(process);
    const pace = new Stagger(
      this.#options.seed + process,
      ratePerSecond / processes.length,
      performance.now(),
      burstsFrom,
    );
    const rechecks = running === this.#main.running ? given : undefined;
    let waitMs: number | undefined;
    while (!stopGenerating.aborted) {
      const pauseMs =
        waitMs ?? pace.next(performance.now(), running === this.#main.running ? this.#rateFactor : 1);
      // A timer takes at least a millisecond, so a process that is behind schedule uses `setImmediate` instead.
      await (waitMs === undefined && pauseMs === 0
        ? new Promise(setImmediate)
        : pauseFor(pauseMs, stopGenerating));
      if (this.#follower.faults.begun > this.#follower.faults.ended)
        await this.#standBy(process, stopGenerating);
      for (let held; (held = this.#held ?? this.#reserve.holdOf(process)) && !stopGenerating.aborted;)
        await unlessAborted(held, stopGenerating).catch(() => undefined);
      if (stopGenerating.aborted) return;
      const recheck = rechecks?.next(process, this.#follower.faults);
      const next = recheck ?? running.next(process);
      this.#isLimited ||= recheck === undefined && (next === null || isWait(next));
      if (next === null) return;
      // A recheck does not use up the turn of the process.
      waitMs = isWait(next) ? next.waitMs : recheck && 0;
      if (isWait(next)) continue;
      const performing = this.#perform(process, next, recheck ? { comparison: 'recheck' } : {}, abortPending);
      this.#performing.add(performing);
      const completed = await this.#reserve.follow(process, next, performing);
      rechecks?.observe(completed);
      this.#performing.delete(performing);
    }
  }

  async #standBy(process: number, signal: AbortSignal): Promise<void> {
    const node = this.#clients.nodeOf(process);
    if (this.#standby === undefined || node === undefined || signal.aborted) return;
    const { length } = this.#processes.filter((other) => this.#clients.nodeOf(other) === node);
    await this.#standby.hold(node, length, signal);
  }

  /**
   * Repeats an operation until it succeeds. Before giving up, it tries every node, and keeps trying for at least
   * `patienceMs`.
   */
  async #retry(
    process: number,
    operation: Operation,
    phase: Marks,
    patienceMs: number,
    signal: AbortSignal,
  ): Promise<CompletedOperation> {
    const end = this.nowMs() + patienceMs;
    for (let attempt = 1; ; attempt++) {
      const nextAt = performance.now() + RETRY_MS * Math.ceil(attempt / (this.#nodes + 1));
      const outcome = await this.#perform(process, operation, phase, signal);
      if (outcome.type === 'ok' || (attempt > this.#nodes && this.nowMs() > end)) return outcome;
      this.#clients.moveOn(process);
      // An attempt that has timed out has already waited, so only the minimum pause follows it.
      await pauseFor(Math.max(RETRY_MS, nextAt - performance.now()), signal);
      if (signal.aborted || this.misuse.aborted) return outcome;
    }
  }

  async #perform(
    process: number,
    operation: Operation,
    phase: Marks,
    signal: AbortSignal,
  ): Promise<CompletedOperation> {
    const { recorder } = this.#options;
    const { workload, running, validator, isBeside = false } = this.#groupOf(process);
    const { name, storeModel, completeRequest, reads = DEFAULT_READS } = workload;
    const { f, key = '', value = null } = operation;
    const marks = {
      ...(storeModel === undefined && completeRequest === undefined && { workload: name }),
      ...(isBeside && { beside: true }),
      ...phase,
    };
    const node = this.#clients.nodeOf(process);
    const invoked = recorder.invoke(process, { ...operation, key, value, ...marks }, node);
    if (node !== undefined) this.#standby?.invoke(process, node);
    // The client gets a copy, so that it cannot change what was recorded.
    const completion: Completion = await this.#clients
      .invoke(process, structuredClone(operation), signal)
      .then(
        (returned) => this.#validate(() => validator.validate(operation, returned), node) ?? UNRECORDABLE,
        (error: unknown) => ({
          type: reads.includes(f) ? 'fail' : 'info',
          error: describeClientError(error),
        }),
      );
    // The history must show a stall before the timeouts that it has caused.
    this.#options.stallMonitor?.tick();
    const ended = recorder.complete(process, node === undefined ? completion : { node, ...completion });
    const completed = completedOperation(invoked, ended);
    // A request may be a poll, which succeeds even if the cluster does not work.
    this.#hasSucceeded ||= completed.type === 'ok' && completeRequest === undefined;
    if (phase.comparison !== undefined) running.observeComparison(completed);
    else running.observe(completed);
    const hasWritten = completed.type === 'ok' && !this.#onlyReads(operation);
    if (node !== undefined) this.#standby?.complete(process, node, hasWritten);
    return completed;
  }

  #expectValues(): void {
    for (const { validator } of this.#groups) this.#validate(() => validator.expectValues());
  }

  #validate<Result>(validate: () => Result, node?: string): Result | undefined {
    try {
      return validate();
    } catch (error) {
      this.#misuse.abort(locateMisuse(error, node, this.#hasSucceeded ? this.#follower.latest : undefined));
      return undefined;
    }
  }
}
