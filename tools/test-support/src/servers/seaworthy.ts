import type { ChildProcess, StdioOptions } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freePorts } from '../free-ports.ts';
import { until } from '../until.ts';
import {
  findLeader,
  freeAddresses,
  loopback,
  type Addresses,
  type Cluster,
  type ClusterOptions,
} from './cluster.ts';
import { isRunning, spawnProgram, stop } from './processes.ts';

const REPOSITORY = fileURLToPath(new URL('../../../../', import.meta.url));

interface Member {
  readonly id: string;
  readonly client: string;
  readonly peer: string;
}

export interface ServerOptions {
  /** The built checkout whose server is started. Default: this one. */
  readonly checkout?: string;
  /** A server program to start instead, such as a bundle with a planted bug. */
  readonly program?: string;
  /** The `node` executable. Default: the executable that runs this process. */
  readonly node?: string;
  readonly nodeFlags?: readonly string[];
  readonly flags?: readonly string[];
  /** By default only standard error is shown. */
  readonly stdio?: StdioOptions;
}

export interface ServersOptions extends ServerOptions, ClusterOptions {
  /** Whether the servers also listen for the line protocol. */
  readonly lines?: boolean;
  /** Given a node's client port, returns the port that the node advertises to clients, such as the port of a proxy. */
  readonly advertiseClients?: (port: number) => Promise<number>;
  /**
   * By default, the start waits for a leader. With access control, use `readiness`, because reading a node's status
   * then needs a login.
   */
  readonly waitFor?: 'leader' | 'readiness';
}

export interface Servers extends Cluster {
  /** Empty without the option `lines`. */
  readonly linePorts: readonly number[];
  /** Restarts a node whose process has exited, from another built checkout if `checkout` is given. */
  readonly restart: (position: number, checkout?: string) => ChildProcess;
  /** Starts an additional node, which joins the cluster. Resolves once the node is a voter. */
  readonly add: (timeoutSeconds: number) => Promise<void>;
}

/** Writes a secret into `directory`, and returns the flags that give it to a node. Access control needs one. */
export function secretFlags(directory: string): readonly string[] {
  const file = join(directory, 'secret');
  writeFileSync(file, 'the secret of the nodes');
  return ['--secret-file', file];
}

/** Starts one node on `directory/ID` through the command that users run, and does not wait for it. */
export function spawnServer(
  directory: string,
  { id, client, peer }: Member,
  {
    checkout = REPOSITORY,
    program = resolve(checkout, 'packages/kv-server/bin/seaworthy-server.js'),
    node = process.execPath,
    nodeFlags = [],
    flags = [],
    stdio,
  }: ServerOptions = {},
): ChildProcess {
  const args = [
    ...[
      '--node-id',
      id,
      '--data-dir',
      join(directory, id),
      '--listen-clients',
      client,
      '--listen-peers',
      peer,
    ],
    ...(flags.includes('--log-level') ? [] : ['--log-level', 'warn']),
  ];
  return spawnProgram(node, [...nodeFlags, program, ...args, ...flags], { errors: true, stdio });
}

/** Starts a cluster with the default settings, except for `flags`, and waits until it serves clients. */
export async function startServers(directory: string, options: ServersOptions = {}): Promise<Servers> {
  const { flags = [], checkout = REPOSITORY } = options;
  const members = (await freeAddresses(options)).map((addresses, at) => ({ id: `n${at + 1}`, ...addresses }));
  const linePorts = await freePorts(options.lines ? members.length : 0);
  const advertising: string[][] = [];
  for (const { client } of members) {
    const port = await options.advertiseClients?.(Number(client.split(':')[1]));
    advertising.push(port === undefined ? [] : ['--advertise-clients', `http://${loopback(port)}`]);
  }
  const list = members.map(({ id, advertised }) => `${id}=${advertised}`).join(',');
  const start = (position: number, from = checkout): ChildProcess => {
    const linePort = linePorts[position];
    const lines = linePort === undefined ? [] : ['--listen-lines', loopback(linePort)];
    const ownFlags = ['--cluster', list, ...flags, ...lines, ...(advertising[position] ?? [])];
    const own = { ...options, checkout: from, flags: ownFlags };
    return spawnServer(directory, members[position] as Member, own);
  };
  const processes = members.map((_, position) => start(position));
  const endpoints = members.map(({ client }) => client);
  const servers: Servers = {
    processes,
    endpoints,
    linePorts,
    leader: () => findLeader('Seaworthy', endpoints, async (at) => (await status(at))['role'] === 'leader'),
    restart: (position, from) => (processes[position] = start(position, from)),
    async add(timeoutSeconds) {
      const [addresses] = (await freeAddresses({ nodes: 1 })) as [Addresses];
      const id = `n${processes.length + 1}`;
      const joining = ['--join', members.map(({ peer }) => peer).join(','), ...flags];
      processes.push(spawnServer(directory, { id, ...addresses }, { ...options, flags: joining }));
      const timeoutMs = timeoutSeconds * 1000;
      await until(`${id} to vote`, () => votes(id, endpoints[0] as string), {
        retryOnError: true,
        timeoutMs,
      });
    },
    stop: (signal) => stop(processes, signal),
  };
  try {
    if (options.waitFor !== 'readiness') await servers.leader();
    else
      for (const endpoint of endpoints)
        if (!(await untilReady(endpoint, processes))) throw new Error('a server has exited during its start');
    return servers;
  } catch (error) {
    await servers.stop();
    throw error;
  }
}

/** Waits until the node at `endpoint` is ready. Returns false as soon as one of the `processes` has ended. */
export async function untilReady(endpoint: string, processes: readonly ChildProcess[]): Promise<boolean> {
  const isOver = async (): Promise<boolean> =>
    !processes.every(isRunning) || (await fetch(`http://${endpoint}/readyz`)).ok;
  await until(`${endpoint} to be ready`, isOver, { retryOnError: true });
  return processes.every(isRunning);
}

/** A node's answer to `GET /v1/status`. */
export async function status(endpoint: string): Promise<Record<string, unknown>> {
  return (await (await fetch(`http://${endpoint}/v1/status`)).json()) as Record<string, unknown>;
}

async function votes(id: string, endpoint: string): Promise<boolean | undefined> {
  const response = await fetch(`http://${endpoint}/v1/members`);
  const { members } = (await response.json()) as { members?: { name: string; role: string }[] };
  return members?.some(({ name, role }) => name === id && role === 'voter');
}
