// The client interface. A `Client` connects one process to one node, and its `Connection` performs that process's
// operations one at a time. Client programs are connections too, and `../run/load/test-client.ts` adapts a `TestClient` to this
// interface.
import type { IsolationLevel } from '@seaworthy/porcupine';

import type { Endpoint } from '../environment/endpoint.ts';
import type { Operation, Outcome } from '../history/operation.ts';

export interface ConnectionContext<Port extends string = string> {
  /** The client process that the connection serves. */
  readonly process: number;
  /** All nodes that have clients, in the order of the test. */
  readonly nodes: readonly Endpoint<Port>[];
  /** The timeout of an operation. */
  readonly timeoutMs: number;
  /** The isolation level that the workload's transactions need, if it names one. */
  readonly isolation?: IsolationLevel;
  /** The folder of the run, for logs. */
  readonly directory?: string;
}

/** Serves one client process, one operation at a time. */
export interface Connection {
  /**
   * Performs an operation. If it throws or times out, the operation counts as `info` (a read as `fail`), and the
   * process gets a new connection. A `ChaosError` with the code `bad_client` ends the run without a verdict.
   */
  invoke(operation: Operation, signal: AbortSignal): Outcome | Promise<Outcome>;
  /**
   * Called on one connection before the first operation. If it throws, it is called again on a new connection, until
   * the cluster is ready.
   */
  setup?(signal: AbortSignal): unknown;
  /** Called on one connection after the last operation. */
  teardown?(signal: AbortSignal): unknown;
  close?(): unknown;
}

/** Connects a client process to its node. If it throws, the pending operation counts as `fail`. */
export type Client<Port extends string = string> = (
  node: Endpoint<Port>,
  context: ConnectionContext<Port>,
) => Connection | Promise<Connection>;
