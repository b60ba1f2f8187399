import type { ChildProcess } from 'node:child_process';

import { freePorts } from '../free-ports.ts';
import { until } from '../until.ts';

/** The running nodes of Seaworthy or etcd. A node has the same position in each list. */
export interface Cluster {
  readonly processes: readonly ChildProcess[];
  /** The address of each node for clients, as `host:port`. */
  readonly endpoints: readonly string[];
  /** Waits for a leader, and returns its position. */
  readonly leader: () => Promise<number>;
  /** Restarts a node whose process has exited. */
  readonly restart: (position: number) => ChildProcess;
  readonly stop: (signal?: NodeJS.Signals) => Promise<void>;
}

export interface ClusterOptions {
  /** Default: 3. */
  readonly nodes?: number;
  /** Further flags of each server. */
  readonly flags?: readonly string[];
  /** Given a node's peer port, returns the port that the other nodes should dial, such as the port of a proxy. */
  readonly advertise?: (port: number) => Promise<number>;
}

/** A node's addresses on the loopback interface. */
export interface Addresses {
  readonly client: string;
  readonly peer: string;
  readonly advertised: string;
}

export const loopback = (port: number): string => `127.0.0.1:${port}`;

export async function freeAddresses({ nodes = 3, advertise }: ClusterOptions): Promise<Addresses[]> {
  const [clients, peers] = [await freePorts(nodes), await freePorts(nodes)];
  return Promise.all(
    peers.map(async (peer, position) => ({
      client: loopback(clients[position] as number),
      peer: loopback(peer),
      advertised: loopback((await advertise?.(peer)) ?? peer),
    })),
  );
}

/** Waits until a node says that it leads, and returns its position. Nodes that do not answer are ignored. */
export function findLeader(
  system: string,
  endpoints: readonly string[],
  leads: (endpoint: string) => Promise<boolean>,
): Promise<number> {
  const find = async (): Promise<number> =>
    (await Promise.all(endpoints.map((endpoint) => leads(endpoint).catch(() => false)))).indexOf(true);
  return until(`${system} to elect a leader`, find, { accept: (position) => position >= 0 });
}
