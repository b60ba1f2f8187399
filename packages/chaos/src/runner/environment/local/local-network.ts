import type { Bypass, Capability, Link, LinkTraffic, NodeAddress, Route } from '../environment.ts';
import type { LinkRules } from '../controls/network/link-rules.ts';
import type { TrafficControl } from '../controls/network/traffic.ts';
import type { NodeHost, Shell } from '../shell.ts';
import type { NodeLocation, SystemUnderTest } from '../system.ts';
import type { SocketRow } from './socket-table.ts';

export interface LocalNetworkOptions {
  readonly system: SystemUnderTest;
  /** The lowest port of this computer to use. */
  readonly firstPort: number | undefined;
  /** A folder that the nodes can read. */
  readonly scratch: string;
  /** The processes of a node. */
  pidsOf(node: string): readonly number[];
}

/** What connects local processes: namespaces or proxies. A node keeps its addresses and cuts until {@link LocalNetwork.stop}. */
export interface LocalNetwork {
  /** Whether links can be cut. */
  readonly capability: Capability;
  /** Missing where links cannot be shaped. */
  readonly traffic?: TrafficControl;
  readonly rules: LinkRules;
  /** Missing where nodes have no addresses of their own. */
  readonly routes?: readonly Route[];
  /** The modules that a Node.js program must load first. */
  readonly preloads: readonly string[];
  add(nodes: readonly string[]): Promise<void>;
  /** Where clients reach a node. */
  address(node: string): NodeAddress;
  /** Where a node listens. */
  listenAt(node: string): NodeLocation;
  /** Where `from` finds `to`. */
  locate(link: Link): NodeLocation;
  host(node: string): NodeHost;
  /** Runs a program in the node's network, with the runner's identity. */
  enter(node: string): Shell;
  /** The environment variables that a node needs. */
  variables(node: string): Readonly<Record<string, string>>;
  /** To be called after a node was started or killed. */
  setRunning(node: string, isRunning: boolean): Promise<void>;
  listens(node: string, which: 'first port' | 'any port'): Promise<boolean>;
  /** The sockets that listen on the node's TCP ports; undefined without `/proc`. */
  listeners(node: string): readonly SocketRow[] | undefined;
  cut(links: readonly Link[]): Promise<void>;
  witness(): Promise<ReadonlyMap<string, LinkTraffic>>;
  bypasses(): Promise<readonly Bypass[]>;
  probe(link: Link): Promise<boolean | undefined>;
  stop(): Promise<void>;
}
