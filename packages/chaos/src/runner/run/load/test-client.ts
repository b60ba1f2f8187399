// Adapts a `TestClient`, which `makeClient` returns, to `Connection`, the only client interface that the runner calls.
import type { Step } from '@seaworthy/porcupine';

import { ChaosError, messageOf } from '../../../errors.ts';
import { withDeadline } from '../../../util/deadline.ts';
import { toStoreOperation, type MakeClient, type Routing, type TestClient } from '../../clients/client.ts';
import type { Client, Connection } from '../../clients/connection.ts';
import {
  clientConnector,
  LIFECYCLE_MS,
  type ClientProcess,
  type ClientWorkload,
  type Connector,
} from '../../clients/connector.ts';
import type { Operation, Outcome } from '../../history/operation.ts';
import type { Invocation, KeysInvocation } from '../../history/recorder.ts';
import { transactionModelOf } from '../../workloads/resolve-workload.ts';

/** A client should time out by itself; the runner abandons the operation after this multiple of the timeout. */
const TIMEOUT_FACTOR = 3;

/** The methods that a run cannot do without; a failure of `close` is ignored. */
const METHODS = ['open', 'setup', 'invoke', 'teardown'] as const;

/** Half of the processes follow the leader; the others talk to single nodes. */
const ROUTINGS: readonly Routing[] = ['follow', 'stay', 'follow', 'roam'];

/** Gives each process a {@link TestClient} of its own. `timeoutMs` is the timeout of an operation. */
export function testClientConnector(makeClient: MakeClient, timeoutMs: number): Connector {
  return {
    connect: (process) => connect(makeClient, process, timeoutMs),
    isClusterAware: true,
    acceptsDriverBooleans: false,
    // `makeClient`, `open` and the `close` after a failure have their own deadlines, whose errors name the call.
    connectTimeoutMs: 4 * LIFECYCLE_MS,
    invokeTimeoutMs: TIMEOUT_FACTOR * timeoutMs,
    closeTimeoutMs: LIFECYCLE_MS,
  };
}

async function connect(makeClient: MakeClient, of: ClientProcess, timeoutMs: number): Promise<Connection> {
  const client = await createClient(makeClient);
  const invoke = methodFor(of.workload, client);
  const context = { process: of.process, nodes: of.preferredNodes, routing: routingOf(of), timeoutMs };
  try {
    await callClient('open', () => client.open(context));
  } catch (error) {
    await callClient('close', () => client.close()).catch(() => undefined);
    throw error;
  }
  return {
    // The runner validates every outcome, whatever its declared type.
    invoke: (operation, signal) => invoke(operation, signal) as Promise<Outcome>,
    setup: () => callClient('setup', () => client.setup()),
    teardown: () => client.teardown(),
    close: () => client.close(),
  };
}

/**
 * A `TestClient` supports only three kinds of workload, as `resolveWorkload` ensures: single keys, transactions and
 * ordered keys. So any workload that is not one of the first two uses ordered keys.
 */
function usesOrderedKeys(workload: ClientWorkload): boolean {
  return workload.storeModel === undefined && transactionModelOf(workload) === undefined;
}

function routingOf({ process, workload, isReader }: ClientProcess): Routing {
  if (isReader) return 'stay';
  return usesOrderedKeys(workload) ? 'follow' : (ROUTINGS[process % ROUTINGS.length] as Routing);
}

/** A `TestClient` has one method for each kind of workload. Throws `bad_arguments` if it lacks the one that is needed. */
function methodFor(
  workload: ClientWorkload,
  client: TestClient,
): (operation: Operation, signal: AbortSignal) => unknown {
  if (usesOrderedKeys(workload)) {
    if (client.call === undefined)
      throw new ChaosError('bad_arguments', 'workloads of ordered keys need a client with the method call');
    return (operation, signal) => client.call?.((operation as KeysInvocation).request, signal);
  }
  const model = transactionModelOf(workload);
  if (model === undefined)
    return (operation, signal) => client.invoke(toStoreOperation(operation as Invocation), signal);
  if (client.transact === undefined)
    throw new ChaosError('bad_arguments', `the workload ${model} needs a client with the method transact`);
  return ({ value }, signal) => client.transact?.({ model, steps: value as readonly Step[] }, signal);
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
    return await withDeadline(LIFECYCLE_MS, undefined, act);
  } catch (cause) {
    throw new ChaosError('environment_failed', `the client's ${name}() failed: ${messageOf(cause)}`, {
      cause,
    });
  }
}

/** The connector for whichever of `client` and `makeClient` the experiment has. */
export function connectorOf(
  { client, makeClient }: { readonly client?: Client; readonly makeClient?: MakeClient },
  timeoutMs: number,
  directory: string,
): Connector {
  return client === undefined
    ? testClientConnector(makeClient as MakeClient, timeoutMs)
    : clientConnector(client, timeoutMs, directory);
}
