import { setMaxListeners } from 'node:events';
import { performance } from 'node:perf_hooks';

import {
  toStoreOperation,
  type KeysCompletion,
  type MakeClient,
  type Routing,
  type TestClient,
} from '../clients/client.ts';
import type { NodeAddress } from '../environment/environment.ts';
import { ChaosError, messageOf } from '../errors.ts';
import type { Completion, Invocation, KeysInvocation, Recorder } from '../history/recorder.ts';
import { withDeadline } from '../util/deadline.ts';
import { pauseFor } from '../util/pause-for.ts';
import { completionOf } from '../workload/keys/keys-generator.ts';
import type { KeysWorkload } from '../workload/keys/keys-workload.ts';
import { Stagger } from '../workload/stagger.ts';
import type { Workload } from '../workload/workload.ts';
import { CompletionValidator } from './completion-validator.ts';

export interface WorkloadRunnerOptions {
  readonly workload: Workload;
  /** Extra processes that use ordered keys. They are numbered after the main ones and have their own rate. */
  readonly keys?: {
    readonly workload: KeysWorkload;
    readonly processes: number;
    readonly ratePerSecond: number;
  };
  readonly recorder: Recorder;
  readonly makeClient: MakeClient;
  readonly concurrency: number;
  /** Operations per second, all processes together. */
  readonly ratePerSecond: number;
  readonly operationTimeoutMs: number;
  readonly seed: number;
}

/**
 * A client should time out by itself; the runner abandons the operation after this multiple of the timeout.
 */
const TIMEOUT_FACTOR = 3;
/** The deadline of a client's lifecycle calls, such as `open` and `close`. */
const READY_MS = 30_000;

/** The methods that a run cannot do without; a failure of `close` is ignored. */
const METHODS = ['open', 'setup', 'invoke', 'teardown'] as const;
const UNRECORDABLE = { type: 'info', error: 'the client returned what cannot be recorded' } as const;

/** After the main phase, leases must expire and watches catch up within this time. */
const DRAIN_MS = 25_000;

/** Half of the processes follow the leader; the others talk to single nodes. */
const ROUTINGS: readonly Routing[] = ['follow', 'stay', 'follow', 'roam'];

/** Runs the workload through the phases of a run, with one client per process. */
export class WorkloadRunner {
  readonly #options: WorkloadRunnerOptions;
  readonly #clients: TestClient[] = [];
  readonly #validator: CompletionValidator;
  readonly #misuse = new AbortController();
  #nodes = 0;

  constructor(options: WorkloadRunnerOptions) {
    this.#options = options;
    this.#validator = new CompletionValidator(options.workload);
  }

  /** Aborted, with a `bad_client` error as its reason, once a client has returned what cannot be recorded. The run must stop then. */
  get misuse(): AbortSignal {
    return this.#misuse.signal;
  }

  async open(nodes: readonly NodeAddress[]): Promise<void> {
    const { concurrency, keys, makeClient, operationTimeoutMs } = this.#options;
    this.#nodes = nodes.length;
    for (let process = 0; process < concurrency + (keys?.processes ?? 0); process++) {
      const first = process % nodes.length;
      const client = await createClient(makeClient);
      if (process >= concurrency && client.call === undefined)
        throw new ChaosError('bad_arguments', 'workloads of ordered keys need a client with the method call');
      this.#clients.push(client);
      const routing = process < concurrency ? (ROUTINGS[process % ROUTINGS.length] as Routing) : 'follow';
      const context = {
        process,
        nodes: [...nodes.slice(first), ...nodes.slice(0, first)],
        routing,
        timeoutMs: operationTimeoutMs,
      };
      await callClient('open', () => client.open(context));
    }
    const [first] = this.#clients;
    if (first !== undefined) await callClient('setup', () => first.setup());
  }

  /** Runs all processes until `end` is aborted, then waits for pending operations. `now` aborts those too. */
  async mainPhase(end: AbortSignal, now: AbortSignal): Promise<void> {
    setMaxListeners(0, end);
    await Promise.all(this.#clients.map((client, process) => this.#runProcess(client, process, end, now)));
    if (!now.aborted) this.#validate(() => this.#validator.expectValues());
  }

  /**
   * Reads every key that was used, spread over all processes; returns the number of reads that did not
   * succeed.
   */
  async finalReads(now: AbortSignal): Promise<number> {
    const { workload, concurrency } = this.#options;
    const reads = workload.finalReads();
    let unread = 0;
    await Promise.all(
      this.#clients.slice(0, concurrency).map(async (client, process) => {
        for (let read = reads.pop(); read !== undefined && !now.aborted; read = reads.pop()) {
          if (!(await this.#finalRead(client, process, read, now))) unread++;
        }
      }),
    );
    return unread;
  }

  /** Waits for leases to expire and watches to catch up; returns false on timeout. */
  async drain(now: AbortSignal): Promise<boolean> {
    const { keys, concurrency } = this.#options;
    if (keys === undefined) return true;
    const end = performance.now() + DRAIN_MS;
    while (!now.aborted) {
      const last = this.#clients.flatMap((client, process) => {
        const invocation = process < concurrency ? null : keys.workload.last(process);
        return invocation === null ? [] : [this.#execute(client, process, invocation, now)];
      });
      if (last.length === 0) return true;
      if (performance.now() > end) return false;
      await Promise.all([...last, pauseFor(100, now)]);
    }
    return true;
  }

  async close(): Promise<void> {
    const [first] = this.#clients;
    try {
      if (first !== undefined) await callClient('teardown', () => first.teardown());
    } finally {
      await Promise.allSettled(this.#clients.map((client) => callClient('close', () => client.close())));
    }
  }

  async #runProcess(client: TestClient, process: number, end: AbortSignal, now: AbortSignal): Promise<void> {
    const { workload, keys, concurrency, ratePerSecond, seed } = this.#options;
    const part = process < concurrency || keys === undefined ? null : keys;
    const rate = part === null ? ratePerSecond / concurrency : part.ratePerSecond / part.processes;
    const pace = new Stagger(seed + process, rate, performance.now());
    while (!end.aborted) {
      await pauseFor(pace.next(performance.now()), end);
      if (end.aborted) return;
      await this.#execute(client, process, (part?.workload ?? workload).next(process), now);
    }
  }

  /** A follower rejects the read and the client moves to another node, so a few attempts reach the leader. */
  async #finalRead(
    client: TestClient,
    process: number,
    read: Invocation,
    now: AbortSignal,
  ): Promise<boolean> {
    for (let attempt = 0; attempt < this.#nodes + 1 && !now.aborted; attempt++) {
      if ((await this.#execute(client, process, read, now)) === 'ok') return true;
      await pauseFor(100, now);
    }
    return false;
  }

  async #execute(
    client: TestClient,
    process: number,
    invocation: Invocation | KeysInvocation,
    now: AbortSignal,
  ): Promise<'ok' | 'fail' | 'info'> {
    this.#options.recorder.invoke(process, invocation);
    return invocation.request === undefined
      ? await this.#useKey(client, process, invocation, now)
      : await this.#useKeys(client, process, invocation, now);
  }

  async #useKey(
    client: TestClient,
    process: number,
    invocation: Invocation,
    now: AbortSignal,
  ): Promise<'ok' | 'fail' | 'info'> {
    const { recorder, workload, operationTimeoutMs } = this.#options;
    const isRead = invocation.f === 'read' || invocation.f === 'get';
    const completion: Completion = await withDeadline(
      TIMEOUT_FACTOR * operationTimeoutMs,
      now,
      async (signal) => client.invoke(toStoreOperation(invocation), signal),
    ).then(
      (returned) => this.#validate(() => this.#validator.ofKey(invocation, returned)) ?? UNRECORDABLE,
      (error: unknown) => ({ type: isRead ? 'fail' : 'info', error: messageOf(error) }),
    );
    recorder.complete(process, completion);
    workload.observe(process, invocation, completion);
    return completion.type;
  }

  async #useKeys(
    client: TestClient,
    process: number,
    invocation: KeysInvocation,
    now: AbortSignal,
  ): Promise<'ok' | 'fail' | 'info'> {
    const { recorder, keys, operationTimeoutMs } = this.#options;
    const completion: KeysCompletion = await withDeadline(
      TIMEOUT_FACTOR * operationTimeoutMs,
      now,
      async (signal) => client.call?.(invocation.request, signal),
    ).then(
      (returned) => this.#validate(() => this.#validator.ofKeys(invocation, returned)) ?? UNRECORDABLE,
      (error: unknown) => ({ type: 'info', error: messageOf(error) }),
    );
    recorder.complete(process, completionOf(completion));
    keys?.workload.observe(process, invocation, completion);
    return completion.type;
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

async function createClient(makeClient: MakeClient): Promise<TestClient> {
  // In JavaScript, `makeClient` may be asynchronous, or return anything.
  const client = await callClient('makeClient', async () => makeClient() as Partial<TestClient> | undefined);
  const missing = METHODS.filter((name) => typeof client?.[name] !== 'function');
  if (missing.length === 0) return client as TestClient;
  throw new ChaosError(
    'bad_client',
    `makeClient must return a client with the methods ${METHODS.join(', ')}; it lacks ${missing.join(', ')}`,
  );
}

/** Calls a function of the test's client, which may never settle. */
async function callClient<Result>(name: string, act: () => Promise<Result>): Promise<Result> {
  try {
    return await withDeadline(READY_MS, new AbortController().signal, act);
  } catch (cause) {
    throw new ChaosError('environment_failed', `the client's ${name}() failed: ${messageOf(cause)}`, {
      cause,
    });
  }
}
