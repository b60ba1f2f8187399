import { SeededRandom } from '@seaworthy/core/testing';
import { checkIsolation, readTransactions, type Anomaly, type Step } from '@seaworthy/porcupine';

import type { ClientContext } from '../../../runner/clients/client.ts';
import type { OperationSource } from '../../../runner/generators/generator.ts';
import { completedOperation } from '../../../runner/history/completed-operation.ts';
import type { Operation } from '../../../runner/history/operation.ts';
import { Recorder } from '../../../runner/history/recorder.ts';
import type { EventLoop } from '../../../simulator/engine/world/event-loop.ts';
import type { LibraryClient } from '../../system/library-client.ts';
import { RunningWorkload } from '../../../runner/workloads/running-workload.ts';
import { workloads } from '../../../runner/workloads/workloads.ts';
import type { TransactionLoad } from '../plan.ts';
import type { StoreWorld } from '../store-world.ts';

/** The first process number of these clients. */
const FIRST = 20_000;
/** Keeps the lists short, so that they fit in the history of a server with a small `historyBytes`. */
const WRITES_PER_KEY = 12;
const KEYS_PER_FINAL_READ = 8;

interface Process {
  readonly number: number;
  readonly client: LibraryClient;
  readonly loop: EventLoop;
  readonly signal: AbortSignal;
}

/**
 * Library clients that perform `list-append` or `rw-register` transactions. They start their transactions together, in
 * rounds, so that even a few transactions produce many conflicts. They record a separate history, which has no
 * revisions.
 */
export class TransactionClients {
  readonly #world: StoreWorld;
  readonly #load: TransactionLoad;
  readonly #random: SeededRandom;
  readonly #workload: RunningWorkload;
  readonly #recorder: Recorder;
  readonly #processes: readonly Process[];
  readonly #busy = new Set<Process>();
  #stopped = false;

  constructor(
    world: StoreWorld,
    load: TransactionLoad,
    make: (number: number) => readonly [LibraryClient, EventLoop],
  ) {
    this.#world = world;
    this.#load = load;
    this.#random = new SeededRandom(world.plan.seed ^ 0xe11e);
    this.#recorder = new Recorder(null, () => BigInt(Math.round(world.scheduler.nowMs * 1e6)));
    this.#processes = Array.from({ length: load.clients }, (_, position) => {
      const [client, loop] = make(FIRST + position);
      return { number: FIRST + position, client, loop, signal: new AbortController().signal };
    });
    this.#workload = new RunningWorkload(
      {
        ...workloads[load.model]({ keys: load.keys, writesPerKey: WRITES_PER_KEY }),
        final: { start: readEachKeyOnce },
      },
      { seed: world.plan.seed, processes: this.#processes.map(({ number }) => number) },
      (error) => {
        throw error;
      },
    );
  }

  /** The number of transactions in flight. */
  get open(): number {
    return this.#busy.size;
  }

  start(context: Omit<ClientContext, 'process'>): void {
    for (const { client, number } of this.#processes) void client.open({ ...context, process: number });
    this.#workload.start();
    this.#scheduleRound();
  }

  /** Starts no new transactions. */
  stop(): void {
    this.#stopped = true;
  }

  close(): void {
    for (const { client } of this.#processes) void client.close();
  }

  /** Reads every key that was used, which shows the order of the last appends. */
  readAll(): void {
    const next = (process: Process): void => {
      const read = this.#workload.nextFinal(process.number) as Operation | null;
      if (read === null) return;
      this.#busy.add(process);
      this.#execute(process, read, () => next(process));
    };
    for (const process of this.#processes) next(process);
  }

  /**
   * Checks the history. If it has an anomaly, reports a violation of `strict-serializable` that describes the first
   * anomaly with its transactions and dependency edges.
   */
  judge(): void {
    if (this.#recorder.events.length === 0) return;
    const events = this.#recorder.events.map((event) => ({ ...event, key: null }));
    const history = readTransactions(events, { model: this.#load.model });
    const [first] = checkIsolation(history, 'strict-serializable').anomalies;
    if (first !== undefined) this.#world.violate('strict-serializable', describe(first));
  }

  #scheduleRound(): void {
    const { scheduler, throttle, plan } = this.#world;
    const { clients, operationsPerSecond } = this.#load;
    // Spread the starts over about one round trip to a majority, so that some transactions overlap and others follow
    // each other closely.
    const spreadMs = 2 + 2 * plan.link.maxDelayMs;
    throttle.after((this.#random.fraction() * 2_000 * clients) / operationsPerSecond, () => {
      if (this.#stopped) return;
      for (const process of this.#processes) {
        if (this.#busy.has(process)) continue;
        this.#busy.add(process);
        scheduler.schedule(spreadMs * this.#random.fraction(), () =>
          this.#execute(process, this.#workload.next(process.number) as Operation),
        );
      }
      this.#scheduleRound();
    });
  }

  /** Only a final read has an `onRead`. */
  #execute(process: Process, { f, value }: Operation, onRead?: () => void): void {
    const steps = value as readonly Step[];
    const { number, client, loop, signal } = process;
    const { model } = this.#load;
    loop.enter();
    const invoked = this.#recorder.invoke(number, {
      f,
      key: '',
      value: steps,
      workload: model,
      final: onRead !== undefined,
    });
    const { index } = invoked;
    this.#world.note(`client ${number} T${index} ${JSON.stringify(steps)}`);
    void client.transact({ model, steps }, signal).then((completion) => {
      this.#busy.delete(process);
      this.#workload.observe(completedOperation(invoked, this.#recorder.complete(number, completion)));
      this.#world.note(`client ${number} T${index} ${JSON.stringify(completion)}`);
      if (completion.type === 'ok') this.#world.exercised.transactions++;
      onRead?.();
    });
  }
}

/**
 * Final reads that read each key only once. The workload's own final reads pause and repeat to allow for lagging
 * replicas, which is unnecessary for a strictly serializable store.
 */
function readEachKeyOnce(): OperationSource {
  const unread = new Set<Step[1]>();
  return {
    observe({ value, final }) {
      if (!final) for (const [, key] of value as readonly Step[]) unread.add(key);
    },
    next() {
      const keys = [...unread].slice(0, KEYS_PER_FINAL_READ);
      for (const key of keys) unread.delete(key);
      return keys.length === 0 ? null : { f: 'txn', value: keys.map((key) => ['r', key, null]) };
    },
  };
}

function describe({ name, type, sentence, transactions, cycle = [] }: Anomaly): string {
  return [
    `${name} (${type}): ${sentence}`,
    ...transactions.map(({ id, outcome, steps }) => `T${id} ${outcome} ${JSON.stringify(steps)}`),
    ...cycle.map((edge) => `${edge.type}: ${edge.sentence}`),
  ].join('\n');
}
