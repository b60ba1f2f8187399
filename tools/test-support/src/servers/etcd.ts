import { execFile, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { findLeader, freeAddresses, type Addresses, type Cluster, type ClusterOptions } from './cluster.ts';
import { spawnProgram, stop } from './processes.ts';

interface Member extends Addresses {
  readonly name: string;
}

/** The version of an etcd, or undefined if the program cannot be run. */
export async function etcdVersion(program = 'etcd'): Promise<string | undefined> {
  const printed = await promisify(execFile)(program, ['--version']).catch(() => undefined);
  return printed?.stdout.split('\n')[0]?.replace('etcd Version: ', '');
}

/** Starts the process of one of the `members`, and does not wait for it. */
export function spawnEtcd(
  program: string,
  directory: string,
  { name, client, peer, advertised }: Member,
  members: readonly Member[],
  flags: readonly string[] = [],
): ChildProcess {
  const cluster = members.map((member) => `${member.name}=http://${member.advertised}`).join(',');
  return spawnProgram(program, [
    ...['--name', name, '--data-dir', join(directory, name), '--initial-cluster', cluster],
    ...['--listen-peer-urls', `http://${peer}`, '--initial-advertise-peer-urls', `http://${advertised}`],
    ...['--listen-client-urls', `http://${client}`, '--advertise-client-urls', `http://${client}`],
    ...flags,
  ]);
}

/** Starts a cluster of etcd with its default settings, except for `flags`, and waits for a leader. */
export async function startEtcd(
  directory: string,
  { program = 'etcd', ...options }: ClusterOptions & { readonly program?: string } = {},
): Promise<Cluster> {
  const members = (await freeAddresses(options)).map((addresses, at) => ({
    name: `e${at + 1}`,
    ...addresses,
  }));
  const start = (member: Member): ChildProcess =>
    spawnEtcd(program, directory, member, members, options.flags);
  const processes = members.map(start);
  const endpoints = members.map(({ client }) => client);
  const cluster: Cluster = {
    processes,
    endpoints,
    leader: () => findLeader('etcd', endpoints, leads),
    restart: (position) => (processes[position] = start(members[position] as Member)),
    stop: (signal) => stop(processes, signal),
  };
  try {
    await cluster.leader();
    return cluster;
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}

async function leads(endpoint: string): Promise<boolean> {
  return /^etcd_server_is_leader 1$/m.test(await (await fetch(`http://${endpoint}/metrics`)).text());
}
