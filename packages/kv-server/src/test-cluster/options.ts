import { SeaworthyError, type ClientOptions } from '@seaworthy/client';

import type { KvServerOptions } from '../server/server-options.ts';

/** The options of `connect`, except for the addresses, which the cluster supplies. */
export type TestClientOptions = Omit<ClientOptions, 'endpoints' | 'discover' | 'tls'>;

/** The options of a server that concern its identity, its disk or its network. */
const SET_BY_CLUSTER = [
  'nodeId',
  'dataDirectory',
  'members',
  'discover',
  'join',
  'waitToBeAdded',
  'listenClients',
  'listenPeers',
  'advertiseClients',
  'advertisePeers',
  'tls',
  'peerTls',
  'openStorage',
  'createTransport',
  'openApis',
] as const satisfies readonly (keyof KvServerOptions)[];

export interface TestClusterOptions {
  /** The number of nodes, from 1 to 7. Default 1. A cluster needs three nodes to survive the loss of one. */
  readonly nodes?: number | undefined;
  /**
   * Whether clients need credentials. The clients that the cluster creates act as `root`, unless they are given other
   * credentials. Default false.
   */
  readonly accessControl?: boolean | undefined;
  /** The options for `cluster.client`. They are also the defaults for `cluster.connect()`. */
  readonly client?: Omit<TestClientOptions, 'user' | 'password' | 'token'> | undefined;
  /** The options for every node, such as `limits`, `settings` or `onWarning`. */
  readonly server?: Omit<KvServerOptions, (typeof SET_BY_CLUSTER)[number]> | undefined;
}

const KNOWN = ['nodes', 'accessControl', 'client', 'server'];
const MAX_NODES = 7;

/** Throws `invalid_argument` if the options are invalid. */
export function checkOptions(options: TestClusterOptions): void {
  if (typeof options !== 'object' || options === null)
    throw invalidArgument(`expected options such as { nodes: 3 }, got ${String(options)}`);
  const unknown = Object.keys(options).find((name) => !KNOWN.includes(name));
  if (unknown !== undefined)
    throw invalidArgument(`startTestCluster has no option ${unknown}; it has ${KNOWN.join(', ')}`);
  const { nodes = 1, server = {} } = options;
  const taken = SET_BY_CLUSTER.find((name) => name in server);
  if (taken !== undefined)
    throw invalidArgument(`a test cluster takes no server.${taken}; use startServer for that`);
  checkClientOptions(options.client);
  if (!Number.isInteger(nodes) || nodes < 1 || nodes > MAX_NODES)
    throw invalidArgument(`expected nodes to be a whole number from 1 to ${MAX_NODES}, got ${nodes}`);
}

/** Refuses the options of a client that the cluster would overrule. The client itself checks the others. */
export function checkClientOptions(options: Partial<ClientOptions> = {}): void {
  const taken = (['endpoints', 'discover', 'tls'] as const).find((name) => options[name] !== undefined);
  if (taken !== undefined)
    throw invalidArgument(`a client of a test cluster takes no ${taken}; use connect of the client for that`);
}

export function invalidArgument(message: string): SeaworthyError {
  return new SeaworthyError('invalid_argument', message);
}
