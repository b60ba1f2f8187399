import { setMaxListeners } from 'node:events';
import { performance } from 'node:perf_hooks';

import type { KeysCompletion, MakeClient } from '../clients/client.ts';
import type { Client } from '../clients/connection.ts';
import type { NodeAddress } from '../environment/environment.ts';
import { ChaosError, describeClientError, messageOf } from '../../errors.ts';
import { isWait, type GeneratorContext } from '../generators/generator.ts';
import { completedOperation, type CompletedOperation } from '../history/completed-operation.ts';
import { KILLS, type FaultRecord, type OperationEvent } from '../history/event.ts';
import type { Operation } from '../history/operation.ts';
import type { Completion, Invocation, KeysInvocation, Recorder } from '../history/recorder.ts';
import { isReadOnlyTransaction } from '../history/writes.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { completionOf } from '../workloads/ordered-keys/keys-generator.ts';
import type { KeysWorkload } from '../workloads/ordered-keys/keys-workload.ts';
import { makeStoreGenerator } from '../workloads/single-key/make-store-generator.ts';
import { CONVERGENCE_MS } from '../workloads/options.ts';
import { transactionModelOf } from '../workloads/resolve-workload.ts';
import { RunningWorkload } from '../workloads/running-workload.ts';
import { Stagger } from '../workloads/stagger.ts';
import { DEFAULT_READS, type Workload } from '../workloads/workload.ts';
import { RETRY_MS, type ClientPool } from './client-pool.ts';
import { CompletionValidator } from './completion-validator.ts';
import { ConnectionPool } from './connection-pool.ts';
import { NodeComparer } from './node-comparer.ts';
import { TestClientPool } from './test-client-pool.ts';

export interface WorkloadRunnerOptions {
  readonly workload: Workload;
  /** Extra processes that use ordered keys. They are numbered after the main ones and have their own rate. */
  readonly keys?: {
    readonly workload: KeysWorkload;
    readonly processes: number;
    readonly ratePerSecond: number;
  };
  /** Extra processes that perform transactions. They are numbered last and have their own rate. */
  readonly transactions?:
    { readonly workload: Workload; readonly processes: number; readonly ratePerSecond: number } | undefined;
  /** How many keys the workload uses at a time. */
  readonly keyCount?: number | undefined;
  readonly recorder: Recorder;
  /** Exactly one of `client` and `makeClient`. */
  readonly client?: Client | undefined;
  readonly makeClient?: MakeClient | undefined;
  readonly concurrency: number;
  /** Operations per second, all processes together. */
  readonly ratePerSecond: number;
  readonly operationTimeoutMs: number;
  /** How long the set-up, an initial or a final operation is retried. Default 30,000. */
  readonly readyTimeoutMs?: number | undefined;
  /** The folder of the run. */
  readonly directory?: string;
  readonly seed: number;
}

/** A workload in a run, and the processes that perform it. */
interface Group {
  readonly workload: Workload;
  readonly running: RunningWorkload;
  readonly processes: readonly number[];
  readonly ratePerSecond: number;
}

/** The nodes that final reads are compared on. */
export interface ComparedNodes {
  readonly nodes: readonly NodeAddress[];
  /** Those that must answer. */
  readonly required: readonly string[];
}

type Marks = Pick<OperationEvent, 'final' | 'comparison'>;

const UNRECORDABLE = { type: 'info', error: 'the client returned what cannot be recorded' } as const;

/** After the main phase, leases must expire and watches catch up within this time. */
const DRAIN_MS = 25_000;
/** The final operations may take as long as the main phase did, and this much longer. */
const FINAL_MS = 120_000;

/** Runs the workload through the phases of a run, with one client per process. */
export class WorkloadRunner {
  readonly #options: WorkloadRunnerOptions;
  readonly #clients: ConnectionPool | TestClientPool;
  readonly #main: Group;
  /** The main group, and that of the transactions beside it. */
  readonly #groups: readonly Group[];
  readonly #processes: readonly number[];
  readonly #validator: CompletionValidator;
  readonly #misuse = new AbortController();
  readonly #readyTimeoutMs: number;
  #faults = { begun: 0, ended: 0, kills: 0, isInjecting: false };
  #nodes = 0;
  #isLimited = false;
  #hasSucceeded = false;

  constructor(options: WorkloadRunnerOptions) {
    const { workload, client, concurrency, operationTimeoutMs, readyTimeoutMs = 30_000, seed } = options;
    const onMisuse = (error: unknown): void => this.#misuse.abort(error);
    this.#options = options;
    this.#readyTimeoutMs = readyTimeoutMs;
    this.#validator = new CompletionValidator(makeStoreGenerator(workload.storeModel ?? 'kv', { seed }));
    const { transactions, keyCount, ratePerSecond } = options;
    const keysProcesses = options.keys?.processes ?? 0;
    const length = concurrency + keysProcesses + (transactions?.processes ?? 0);
    this.#processes = Array.from({ length }, (_, process) => process);
    const group = (of: Omit<Group, 'running' | 'processes'>, processes: number[], keys?: number): Group => ({
      ...of,
      processes,
      running: new RunningWorkload(of.workload, { seed, processes, keys }, onMisuse),
    });
    this.#main = group({ workload, ratePerSecond }, this.#processes.slice(0, concurrency), keyCount);
    const beside = transactions && group(transactions, this.#processes.slice(concurrency + keysProcesses));
    this.#groups = beside === undefined ? [this.#main] : [this.#main, beside];
    const models = this.#processes
      .map((process) => this.#groupOf(process))
      .map((each) => each && transactionModelOf(each.workload));
    this.#clients =
      client === undefined
        ? new TestClientPool({
            makeClient: options.makeClient as MakeClient,
            ...{ concurrency, keysProcesses, models, operationTimeoutMs },
          })
        : new ConnectionPool({
            client,
            operationTimeoutMs,
            readyTimeoutMs,
            directory: options.directory,
            isolation: workload.isolation,
            onMisuse,
          });
    this.#followFaults();
  }

  /**
   * Aborted once a client has returned what cannot be recorded (`bad_client`) or a generator has failed (`bad_test`),
   * with that error as its reason. The run must stop then.
   */
  get misuse(): AbortSignal {
    return this.#misuse.signal;
  }

  /** Whether the generator has ended or waited, so that the rate does not tell how many operations to expect. */
  get isLimitedByGenerator(): boolean {
    return this.#isLimited;
  }

  /** Sets the clients up and performs the initial operations. */
  async open(nodes: readonly NodeAddress[], now: AbortSignal = new AbortController().signal): Promise<void> {
    this.#nodes = nodes.length;
    for (const { running } of this.#groups) running.start();
    this.misuse.throwIfAborted();
    await this.#clients.open(nodes, now);
    for (const operation of this.#main.running.initial()) {
      const outcome = await this.#retry(0, operation, {}, this.#readyTimeoutMs, now);
      this.misuse.throwIfAborted();
      if (outcome.type !== 'ok' && !now.aborted)
        throw new ChaosError(
          'environment_failed',
          `the initial operation ${operation.f} did not succeed within ${this.#readyTimeoutMs} ms: ${outcome.error ?? outcome.type}`,
        );
    }
    if (this.#clients instanceof ConnectionPool) this.#clients.moveBack();
  }

  /** Runs all processes until `end` is aborted, then waits for pending operations. `now` aborts those too. */
  async mainPhase(end: AbortSignal, now: AbortSignal): Promise<void> {
    setMaxListeners(0, end, now);
    await Promise.all(this.#processes.map((process) => this.#runProcess(process, end, now)));
    if (!now.aborted) this.#validate(() => this.#validator.expectValues());
  }

  /**
   * Performs the final operations, spread over all processes; returns the number of those that did not succeed. Each of
   * them that only reads is first compared on the nodes of `compared`.
   */
  async finalReads(now: AbortSignal, compared?: ComparedNodes): Promise<number> {
    const comparer = compared && this.#hasSucceeded ? this.#comparerOf(compared, now) : undefined;
    const end = performance.now() + this.#main.running.timeMs + FINAL_MS;
    // A client that never worked will not begin to.
    const patienceMs = this.#hasSucceeded ? this.#readyTimeoutMs : 0;
    let unread = 0;
    const run = async (running: RunningWorkload, process: number): Promise<void> => {
      while (!now.aborted && !this.misuse.aborted) {
        const next = running.nextFinal(process);
        if (next === null) return;
        if (performance.now() > end) return this.#misuse.abort(running.endlessFinal());
        if (running === this.#main.running && !isWait(next) && this.#onlyReads(next)) await comparer?.(next);
        if (isWait(next)) await pauseFor(Math.min(next.waitMs, FINAL_MS), now);
        else if ((await this.#retry(process, next, { final: true }, patienceMs, now)).type !== 'ok') {
          // The generator might give the same operation for ever, and the run is inconclusive already.
          unread++;
          running.abandonFinal();
        }
        // A client that answers at once would keep timers and signals from being handled.
        await new Promise(setImmediate);
      }
    };
    await Promise.all(
      this.#groups.flatMap(({ running, processes }) => processes.map((process) => run(running, process))),
    );
    if (!now.aborted) this.#validate(() => this.#validator.expectValues());
    return unread;
  }

  /** Waits for leases to expire and watches to catch up; returns false on timeout. */
  async drain(now: AbortSignal): Promise<boolean> {
    const { keys, concurrency } = this.#options;
    if (keys === undefined) return true;
    const end = performance.now() + DRAIN_MS;
    const processes = Array.from({ length: keys.processes }, (_, position) => concurrency + position);
    while (!now.aborted) {
      const last = processes.flatMap((process) => {
        const invocation = keys.workload.last(process);
        return invocation === null ? [] : [this.#useKeys(process, invocation, now)];
      });
      if (last.length === 0) return true;
      if (performance.now() > end) return false;
      await Promise.all([...last, pauseFor(100, now)]);
    }
    return true;
  }

  close(): Promise<void> {
    return this.#clients.close();
  }

  /** Tells the generator of a fault that the history will show only once it is in force. */
  expectFault(): void {
    this.#changeFaults({ isInjecting: true });
  }

  #changeFaults(change: Partial<GeneratorContext['faults']>): void {
    this.#main.running.observeFaults((this.#faults = { ...this.#faults, ...change }));
  }

  #followFaults(): void {
    const active = new Set<string>();
    this.#changeFaults({});
    this.#options.recorder.subscribe((event) => {
      if (event.process !== 'nemesis' || event.f === 'note') return;
      const { id, kind, status } = event.value as FaultRecord;
      let { begun, kills } = this.#faults;
      if (event.f === 'stop') {
        if (active.delete(id) && KILLS.includes(kind)) kills++;
      } else if (status !== 'skipped' && !active.has(id)) {
        active.add(id);
        begun++;
      }
      this.#changeFaults({ begun, ended: begun - active.size, kills, isInjecting: false });
    });
  }

  #onlyReads(operation: Operation): boolean {
    const { reads = DEFAULT_READS } = this.#main.workload;
    return reads.includes(operation.f) || isReadOnlyTransaction(operation);
  }

  /** Each node gets a further process, whose number leads to that node as those of the others do. They open on first use. */
  #comparerOf({ nodes, required }: ComparedNodes, now: AbortSignal): (read: Operation) => Promise<void> {
    const first = Math.ceil(this.#processes.length / nodes.length) * nodes.length;
    const { convergenceMs = CONVERGENCE_MS } = this.#main.workload;
    const comparer = new NodeComparer({
      processes: new Map(nodes.map(({ id }, at) => [id, first + at])),
      required,
      convergenceMs,
      read: (process, operation, comparison) => this.#perform(process, operation, { comparison }, now),
      signal: now,
    });
    let opened: Promise<unknown> | undefined;
    return async (read) => {
      // A client that cannot be opened fails its reads, which leaves its node out.
      await (opened ??= Promise.allSettled(
        nodes.map((_, at) =>
          this.#clients.addReader(first + at, [...nodes.slice(at), ...nodes.slice(0, at)]),
        ),
      ));
      await comparer.compare(read);
    };
  }

  /** Undefined for a process that uses ordered keys. */
  #groupOf(process: number): Group | undefined {
    return this.#groups.find(({ processes }) => processes.includes(process));
  }

  async #runProcess(process: number, end: AbortSignal, now: AbortSignal): Promise<void> {
    const { keys, seed } = this.#options;
    const { running, processes, ratePerSecond } = this.#groupOf(process) ?? this.#main;
    const part = processes.includes(process) || keys === undefined ? null : keys;
    const rate = part === null ? ratePerSecond / processes.length : part.ratePerSecond / part.processes;
    const pace = new Stagger(seed + process, rate, performance.now());
    let waitMs: number | undefined;
    while (!end.aborted) {
      await pauseFor(waitMs ?? pace.next(performance.now()), end);
      if (end.aborted) return;
      if (part !== null) {
        await this.#useKeys(process, part.workload.next(process), now);
        continue;
      }
      const next = running.next(process);
      this.#isLimited ||= next === null || isWait(next);
      if (next === null) return;
      waitMs = isWait(next) ? next.waitMs : undefined;
      if (!isWait(next)) await this.#perform(process, next, {}, now);
    }
  }

  /** Repeats an operation until it succeeds: on every node, and for at least `patienceMs`. */
  async #retry(
    process: number,
    operation: Operation,
    phase: Marks,
    patienceMs: number,
    now: AbortSignal,
  ): Promise<CompletedOperation> {
    const end = performance.now() + patienceMs;
    for (let attempt = 1; ; attempt++) {
      const outcome = await this.#perform(process, operation, phase, now);
      if (outcome.type === 'ok' || (attempt > this.#nodes && performance.now() > end)) return outcome;
      this.#clients.moveOn(process);
      await pauseFor(RETRY_MS * Math.ceil(attempt / (this.#nodes + 1)), now);
      if (now.aborted || this.misuse.aborted) return outcome;
    }
  }

  async #perform(
    process: number,
    operation: Operation,
    phase: Marks,
    now: AbortSignal,
  ): Promise<CompletedOperation> {
    const { recorder } = this.#options;
    const group = this.#groupOf(process) ?? this.#main;
    const { workload, running } = group;
    const { name, storeModel, reads = DEFAULT_READS } = workload;
    const clients: ClientPool = this.#clients;
    const { f, key = '', value = null } = operation;
    const marks = {
      ...(storeModel === undefined && { workload: name }),
      ...(group !== this.#main && { beside: true }),
      ...phase,
    };
    const node = clients.nodeOf(process);
    const invoked = recorder.invoke(process, { f, key, value, ...marks }, node);
    // The client gets a copy, so that it cannot change what was recorded.
    const completion: Completion = await clients.invoke(process, structuredClone(operation), now).then(
      (returned) => this.#validate(() => this.#completionOf(workload, operation, returned)) ?? UNRECORDABLE,
      (error: unknown) => ({ type: reads.includes(f) ? 'fail' : 'info', error: describeClientError(error) }),
    );
    const ended = recorder.complete(process, node === undefined ? completion : { node, ...completion });
    const completed = completedOperation(invoked, ended);
    this.#hasSucceeded ||= completed.type === 'ok';
    if (phase.comparison === undefined) running.observe(completed);
    else running.observeComparison(completed);
    return completed;
  }

  #completionOf(workload: Workload, operation: Operation, returned: unknown): Completion {
    const { client } = this.#options;
    if (workload.storeModel === undefined) return this.#validator.ofOperation(operation, returned, workload);
    const invocation = { value: null, ...operation } as Invocation;
    return client === undefined
      ? this.#validator.ofKey(invocation, returned)
      : this.#validator.ofConnectionKey(invocation, returned);
  }

  async #useKeys(process: number, invocation: KeysInvocation, now: AbortSignal): Promise<void> {
    const { recorder, keys } = this.#options;
    recorder.invoke(process, invocation);
    // Only a `TestClient` gets workloads of ordered keys.
    const completion: KeysCompletion = await (this.#clients as TestClientPool)
      .call(process, invocation.request, now)
      .then(
        (returned) => this.#validate(() => this.#validator.ofKeys(invocation, returned)) ?? UNRECORDABLE,
        (error: unknown) => ({ type: 'info', error: messageOf(error) }),
      );
    recorder.complete(process, completionOf(completion));
    keys?.workload.observe(process, invocation, completion);
  }

  #validate<Result>(validate: () => Result): Result | undefined {
    try {
      return validate();
    } catch (error) {
      this.#misuse.abort(error);
      return undefined;
    }
  }
}
