import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freePorts, until } from '@seaworthy/test-support';

import { spawnProgram, stop } from '../processes.mjs';

/** On a busy machine, programs take long to start. */
const START_SECONDS = 60;
const REPOSITORY = fileURLToPath(new URL('../../../', import.meta.url));

/** The servers of another checkout, which is built. Native loads use its client library, too. */
export function startOther(checkout, start = startSeaworthy) {
  return async (directory, options) => {
    const cluster = await start(join(directory, 'other'), { ...options, checkout, name: 'other' });
    return { ...cluster, target: { ...cluster.target, checkout: resolve(checkout) } };
  };
}

/** Starts the process of one node, through the file that the package installs as its command. */
export function spawnSeaworthy(
  directory,
  { id, client, peer },
  { nodeFlags = [], flags = [], checkout = REPOSITORY } = {},
) {
  return spawnProgram(
    process.execPath,
    [
      ...[...nodeFlags, resolve(checkout, 'packages/kv-server/bin/seaworthy-server.js')],
      ...['--node-id', id, '--log-level', 'warn', '--data-dir', join(directory, id)],
      ...['--listen-clients', client, '--listen-peers', peer, ...flags],
    ],
    { errors: true },
  );
}

/**
 * Real server processes with their default settings, which sync every write. `flags` go to each of them, and
 * `ownFlags` has further ones for each position. `advertise` returns the port through which the others reach a peer port.
 */
export async function startSeaworthy(
  directory,
  {
    nodes = 3,
    nodeFlags = [],
    flags = /** @type {string[]} */ ([]),
    ownFlags = /** @type {string[][]} */ ([]),
    checkout = REPOSITORY,
    name = 'seaworthy',
    advertise = async (/** @type {number} */ port) => port,
  } = {},
) {
  const ports = await freePorts(2 * nodes);
  const advertised = await Promise.all(ports.slice(nodes).map(advertise));
  const members = Array.from({ length: nodes }, (_, position) => ({
    id: `n${position + 1}`,
    client: `127.0.0.1:${ports[position]}`,
    peer: `127.0.0.1:${ports[nodes + position]}`,
    flags: ownFlags[position],
  }));
  const cluster = members.map(({ id }, position) => `${id}=127.0.0.1:${advertised[position]}`).join(',');
  const start = (member, way = ['--cluster', cluster], tree = checkout) =>
    spawnSeaworthy(directory, member, {
      nodeFlags,
      flags: [...way, ...flags, ...(member.flags ?? [])],
      checkout: tree,
    });
  const processes = members.map((member) => start(member));
  const endpoints = members.map(({ client }) => client);
  const leader = () => findLeader(endpoints);
  const self = {
    name,
    processes,
    endpoints,
    target: { system: 'seaworthy', endpoints },
    /** The position of the node that leads. */
    leader,
    /** Starts the node at a position again, which was ended before; from another built checkout, if one is named. */
    restart: (position, tree) => (processes[position] = start(members[position], undefined, tree)),
    /** Starts one node more, which adds itself to the cluster; resolves once it votes. */
    add: async (seconds) => {
      const [client, peer] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
      const id = `n${processes.length + 1}`;
      processes.push(start({ id, client, peer }, ['--join', members.map((member) => member.peer).join(',')]));
      const votes = async () => {
        const { members: found } = await (await fetch(`http://${endpoints[0]}/v1/members`)).json();
        return found?.some((member) => member.name === id && member.role === 'voter') ? true : undefined;
      };
      await until(`${id} to vote`, votes, { retryOnError: true, timeoutMs: seconds * 1000 });
    },
    stop: (signal) => stop(processes, signal),
  };
  try {
    await leader();
    return self;
  } catch (error) {
    await self.stop();
    throw error;
  }
}

function findLeader(endpoints) {
  const find = async () => {
    const asked = endpoints.map((endpoint) => status(endpoint).catch(() => null));
    const position = (await Promise.all(asked)).findIndex((found) => found?.role === 'leader');
    return position === -1 ? undefined : position;
  };
  return until('seaworthy to elect a leader', find, { retryOnError: true, timeoutMs: START_SECONDS * 1000 });
}

/** What a node says of itself; see `GET /v1/status`. */
export async function status(endpoint) {
  return await (await fetch(`http://${endpoint}/v1/status`)).json();
}

/** The same cluster, asked as etcd is. */
export async function startWithEtcdApi(directory, options) {
  const cluster = await startSeaworthy(directory, options);
  const [host, port] = cluster.endpoints[await cluster.leader()].split(':');
  return { ...cluster, target: { system: 'etcd', host, port: Number(port) } };
}
