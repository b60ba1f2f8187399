import type { Step, TransactionModel } from '@seaworthy/porcupine';

import { toStoreOperation, type MakeClient, type Routing, type TestClient } from '../clients/client.ts';
import type { NodeAddress } from '../environment/environment.ts';
import { ChaosError, messageOf } from '../../errors.ts';
import type { KeysRequest } from '../history/keys.ts';
import type { Operation } from '../history/operation.ts';
import type { Invocation } from '../history/recorder.ts';
import { withDeadline } from '../../util/deadline.ts';
import { LIFECYCLE_MS, type ClientPool } from './client-pool.ts';

export interface TestClientPoolOptions {
  readonly makeClient: MakeClient;
  readonly concurrency: number;
  /** Further processes, which use ordered keys. */
  readonly keysProcesses: number;
  /** By process, of all: the model of its transactions, if that is what it performs. */
  readonly models: readonly (TransactionModel | undefined)[];
  readonly operationTimeoutMs: number;
}

/**
 * A client should time out by itself; the runner abandons the operation after this multiple of the timeout.
 */
const TIMEOUT_FACTOR = 3;

/** The methods that a run cannot do without; a failure of `close` is ignored. */
const METHODS = ['open', 'setup', 'invoke', 'teardown'] as const;

/** Half of the processes follow the leader; the others talk to single nodes. */
const ROUTINGS: readonly Routing[] = ['follow', 'stay', 'follow', 'roam'];

/** One {@link TestClient} for each process. Each knows all nodes and chooses among them. */
export class TestClientPool implements ClientPool {
  readonly #options: TestClientPoolOptions;
  readonly #clients = new Map<number, TestClient>();
  readonly #readers = new Map<number, string | undefined>();

  constructor(options: TestClientPoolOptions) {
    this.#options = options;
  }

  async open(nodes: readonly NodeAddress[]): Promise<void> {
    const { concurrency, keysProcesses, models, makeClient, operationTimeoutMs } = this.#options;
    for (let process = 0; process < models.length; process++) {
      const first = process % nodes.length;
      const client = await createClient(makeClient);
      const usesKeys = process >= concurrency && process < concurrency + keysProcesses;
      if (models[process] !== undefined && client.transact === undefined)
        throw new ChaosError(
          'bad_arguments',
          `the workload ${models[process]} needs a client with the method transact`,
        );
      if (usesKeys && client.call === undefined)
        throw new ChaosError('bad_arguments', 'workloads of ordered keys need a client with the method call');
      this.#clients.set(process, client);
      const routing = usesKeys ? 'follow' : (ROUTINGS[process % ROUTINGS.length] as Routing);
      const context = {
        process,
        nodes: [...nodes.slice(first), ...nodes.slice(0, first)],
        routing,
        timeoutMs: operationTimeoutMs,
      };
      await callClient('open', () => client.open(context));
    }
    const first = this.#clients.get(0);
    if (first !== undefined) await callClient('setup', () => first.setup());
  }

  async addReader(process: number, nodes: readonly NodeAddress[]): Promise<void> {
    const { makeClient, operationTimeoutMs: timeoutMs } = this.#options;
    this.#readers.set(process, nodes[0]?.id);
    const client = await createClient(makeClient);
    this.#clients.set(process, client);
    await callClient('open', () => client.open({ process, nodes, routing: 'stay', timeoutMs }));
  }

  nodeOf(process: number): string | undefined {
    return this.#readers.get(process);
  }

  invoke(process: number, operation: Operation, now: AbortSignal): Promise<unknown> {
    const model = this.#options.models[this.#readers.has(process) ? 0 : process];
    return this.#use(process, now, (client, signal) =>
      model === undefined
        ? client.invoke(toStoreOperation(operation as Invocation), signal)
        : client.transact?.({ model, steps: operation.value as readonly Step[] }, signal),
    );
  }

  call(process: number, request: KeysRequest, now: AbortSignal): Promise<unknown> {
    return this.#use(process, now, (client, signal) => client.call?.(request, signal));
  }

  moveOn(): void {
    // A follower rejects the operation, and the client moves to another node by itself.
  }

  async close(): Promise<void> {
    const first = this.#clients.get(0);
    try {
      if (first !== undefined) await callClient('teardown', () => first.teardown());
    } finally {
      await Promise.allSettled(
        [...this.#clients.values()].map((client) => callClient('close', () => client.close())),
      );
    }
  }

  #use(
    process: number,
    now: AbortSignal,
    act: (client: TestClient, signal: AbortSignal) => unknown,
  ): Promise<unknown> {
    return withDeadline(
      TIMEOUT_FACTOR * this.#options.operationTimeoutMs,
      now,
      async (signal) => await act(this.#clients.get(process) as TestClient, signal),
    );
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
    return await withDeadline(LIFECYCLE_MS, new AbortController().signal, act);
  } catch (cause) {
    throw new ChaosError('environment_failed', `the client's ${name}() failed: ${messageOf(cause)}`, {
      cause,
    });
  }
}
