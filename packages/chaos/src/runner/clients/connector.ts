import type { IsolationLevel } from '@seaworthy/porcupine';

import { endpointOf } from '../environment/endpoint.ts';
import type { NodeAddress } from '../environment/environment.ts';
import { definedOf } from '../../util/defined-of.ts';
import type { Client, Connection } from './connection.ts';

/** The deadline of a client's lifecycle calls, such as `teardown`. */
export const LIFECYCLE_MS = 30_000;
/** The minimum deadline for opening a connection, which may start a program, and for closing one. */
export const CONNECT_MS = 5_000;

/** What a client needs to know of the workload that it performs. */
export interface ClientWorkload {
  readonly name: string;
  readonly isolation?: IsolationLevel;
  readonly storeModel?: 'kv' | 'register';
}

/** A client process that needs a connection. */
export interface ClientProcess {
  readonly process: number;
  readonly workload: ClientWorkload;
  /** All nodes that have clients, in the order of the test. */
  readonly nodes: readonly NodeAddress[];
  /** The node of the process, followed by the others. */
  readonly preferredNodes: readonly NodeAddress[];
  /** Set if the process reads from its node alone, so that the runner can compare the nodes. */
  readonly isReader: boolean;
}

/** Opens the connections of a run, and says how the runner must treat them. */
export interface Connector {
  connect(process: ClientProcess): Connection | Promise<Connection>;
  /**
   * Set if a connection chooses among the nodes and recovers from failures by itself. The runner then opens it before
   * the first operation, never replaces it, and does not repeat `setup` or `teardown`.
   */
  readonly isClusterAware: boolean;
  /** Set if a `cas` may return a driver's raw result, such as 1 or `OK`, instead of a boolean. */
  readonly acceptsDriverBooleans: boolean;
  readonly connectTimeoutMs: number;
  readonly invokeTimeoutMs: number;
  readonly closeTimeoutMs: number;
}

/**
 * Connects each process to one node. `timeoutMs` is the timeout of an operation, and `directory` is the folder of the
 * run.
 */
export function clientConnector(client: Client, timeoutMs: number, directory?: string): Connector {
  return {
    connect: ({ process, workload: { isolation }, nodes, preferredNodes: [node] }) =>
      client(endpointOf(node as NodeAddress), {
        process,
        nodes: nodes.map(endpointOf),
        timeoutMs,
        ...definedOf({ directory, isolation }),
      }),
    isClusterAware: false,
    acceptsDriverBooleans: true,
    connectTimeoutMs: Math.max(CONNECT_MS, timeoutMs),
    invokeTimeoutMs: timeoutMs,
    closeTimeoutMs: CONNECT_MS,
  };
}
