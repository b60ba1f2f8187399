import { execFile } from 'node:child_process';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

import { freePorts, until } from '@seaworthy/test-support';

import { spawnProgram, stop } from '../processes.mjs';

const run = promisify(execFile);

/** The installed version, or undefined. */
export async function etcdVersion(program = 'etcd') {
  const printed = await run(program, ['--version']).catch(() => undefined);
  return printed?.stdout.split('\n')[0].replace('etcd Version: ', '');
}

/** The etcd to compare with and the etcdctl beside it. Undefined if no program is named and none is installed. */
export async function findEtcd(named) {
  const program = named ?? 'etcd';
  const version = await etcdVersion(program);
  if (version === undefined && named !== undefined) throw new Error(`--etcd: ${named} cannot be run`);
  if (version === undefined) return undefined;
  const label = `etcd ${version}`;
  const start = async (directory, options) => ({
    ...(await startEtcd(directory, { ...options, program })),
    label,
  });
  const beside = program.includes('/') ? await findEtcdctl(`${dirname(program)}/etcdctl`) : undefined;
  return { name: 'etcd', program, version, label, start, etcdctl: beside ?? (await findEtcdctl('etcdctl')) };
}

async function findEtcdctl(program) {
  const printed = await run(program, ['version']).catch(() => undefined);
  return printed && { program, label: printed.stdout.split('\n')[0].replace(' version:', '') };
}

/** Starts the process of one of the `members`. */
export function spawnEtcd(program, directory, { name, port, peer, listen = peer }, members, flags = []) {
  const cluster = members.map((member) => `${member.name}=${member.peer}`).join(',');
  return spawnProgram(program, [
    ...['--name', name, '--data-dir', join(directory, name), '--initial-cluster', cluster],
    ...['--listen-peer-urls', listen, '--initial-advertise-peer-urls', peer],
    ...['--listen-client-urls', `http://127.0.0.1:${port}`],
    ...['--advertise-client-urls', `http://127.0.0.1:${port}`],
    ...flags,
  ]);
}

/**
 * etcd with its default settings, but for `flags`. The load goes straight to its leader, which suits it best. `advertise`
 * returns the port through which the others reach a peer port.
 */
export async function startEtcd(
  directory,
  { nodes = 3, program = 'etcd', flags = [], advertise = async (port) => port } = {},
) {
  const ports = await freePorts(2 * nodes);
  const advertised = await Promise.all(ports.slice(nodes).map(advertise));
  const members = Array.from({ length: nodes }, (_, position) => ({
    name: `e${position + 1}`,
    port: ports[position],
    peer: `http://127.0.0.1:${advertised[position]}`,
    listen: `http://127.0.0.1:${ports[nodes + position]}`,
  }));
  const processes = members.map((member) => spawnEtcd(program, directory, member, members, flags));
  const leader = () => findLeader(members);
  try {
    return {
      name: 'etcd',
      processes,
      endpoints: members.map(({ port }) => `127.0.0.1:${port}`),
      target: { system: 'etcd', host: '127.0.0.1', port: members[await leader()].port },
      leader,
      restart: (position) =>
        (processes[position] = spawnEtcd(program, directory, members[position], members, flags)),
      stop: (signal) => stop(processes, signal),
    };
  } catch (error) {
    await stop(processes);
    throw error;
  }
}

function findLeader(members) {
  return until(
    'etcd to elect a leader',
    async () => {
      const asked = members.map(async ({ port }) => {
        const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
        return /^etcd_server_is_leader 1$/m.test(metrics);
      });
      const leads = await Promise.allSettled(asked);
      const position = leads.findIndex(({ value }) => value === true);
      return position === -1 ? undefined : position;
    },
    { retryOnError: true },
  );
}
