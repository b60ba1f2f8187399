// Runs the built server on the data directories of an archive.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { connect, type Client, type ClientOptions } from '@seaworthy/client';
import { freePort, TestProcess, until } from '@seaworthy/test-support';
import { secretFlags } from '@seaworthy/test-support/servers';

import { peerAddresses } from './peer-addresses.ts';

const MEMBERS = ['n1', 'n2', 'n3'];

const SERVER = fileURLToPath(new URL('../../../packages/kv-server/bin/seaworthy-server.js', import.meta.url));
const CLIENT = fileURLToPath(new URL('../../../packages/client/bin/seaworthy.js', import.meta.url));
const FIRST_PEER_PORT = 9800;
/** With these limits, a few hundred writes leave a snapshot and several segments. */
const FLAGS = [
  '--segment-bytes=65536',
  '--snapshot-every-entries=400',
  '--history-ms=86400000',
  '--log-level=warn',
];

interface Layout {
  readonly folder: string;
  readonly members?: readonly string[];
  readonly clusterId?: string;
  readonly firstPeerPort?: number | undefined;
}

export interface Servers {
  readonly endpoints: readonly string[];
  readonly processes: readonly TestProcess[];
  /** Returns a client that is closed with the servers. */
  readonly connect: (login?: Pick<ClientOptions, 'user' | 'password' | 'token'>) => Promise<Client>;
}

/** Starts each member on `folder/<member>`, calls `use` when all are ready, and kills them afterwards. */
export async function withServers<Result>(
  { folder, members = MEMBERS, clusterId = 'seaworthy', firstPeerPort = FIRST_PEER_PORT }: Layout,
  use: (servers: Servers) => Promise<Result>,
): Promise<Result> {
  const peers = Object.entries(await peerAddresses(members, firstPeerPort));
  const cluster = peers.map((peer) => peer.join('=')).join(',');
  const endpoints: string[] = [];
  const processes: TestProcess[] = [];
  const clients: Client[] = [];
  // The secret stays out of `folder`, which may become an archive.
  const secrets = mkdtempSync(join(tmpdir(), 'seaworthy-secret-'));
  const flags = [...FLAGS, ...secretFlags(secrets)];
  try {
    for (const [member, peer] of peers) {
      const endpoint = `127.0.0.1:${await freePort()}`;
      const identity = ['--node-id', member, '--cluster-id', clusterId, '--data-dir', join(folder, member)];
      const addresses = ['--cluster', cluster, '--listen-clients', endpoint, '--listen-peers', peer];
      endpoints.push(endpoint);
      processes.push(new TestProcess(process.execPath, [SERVER, ...identity, ...addresses, ...flags]));
    }
    for (const endpoint of endpoints) await untilReady(endpoint, processes);
    return await use({
      endpoints,
      processes,
      connect: async (login) => {
        const client = await connect({ endpoints, timeoutMs: 60_000, ...login });
        clients.push(client);
        return client;
      },
    });
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    await Promise.all(processes.map((server) => server.stop('SIGKILL')));
    rmSync(secrets, { recursive: true });
  }
}

async function untilReady(endpoint: string, processes: readonly TestProcess[]): Promise<void> {
  const details = (): string => processes.map(({ output }) => output).join('\n');
  const isReady = async (): Promise<boolean> => {
    if (processes.some(({ isRunning }) => !isRunning)) throw new Error(`a server has exited:\n${details()}`);
    const response = await fetch(`http://${endpoint}/readyz`).catch(() => null);
    await response?.arrayBuffer();
    return response?.ok === true;
  };
  await until(`${endpoint} to be ready`, isReady, { details });
}

/** Waits until all servers have the same state, so that a read from one server also checks the other servers. */
export async function untilIdentical({ endpoints }: Servers): Promise<void> {
  const hashOf = async (endpoint: string): Promise<unknown> => {
    const response = await fetch(`http://${endpoint}/v1/status?hash=true`);
    return ((await response.json()) as { stateHash?: unknown }).stateHash;
  };
  await until('all servers to have the same state', () => Promise.all(endpoints.map(hashOf)), {
    accept: (hashes) => hashes.every((hash) => typeof hash === 'string' && hash === hashes[0]),
  });
}

/** Starts `seaworthy backup --continuous`, and waits until it has stored a base. */
export async function startArchiver(
  { endpoints }: Servers,
  { user, password }: { readonly user: string; readonly password: string },
  flags: readonly string[],
): Promise<TestProcess> {
  const args = [CLIENT, '--endpoints', endpoints.join(), '--user', user, 'backup', '--continuous', ...flags];
  const archiver = new TestProcess(process.execPath, args, { env: { SEAWORTHY_PASSWORD: password } });
  await archiver.until('the first base', ({ output }) => output.includes('up to date'));
  return archiver;
}

/** Restores a backup into `folder/<member>`. */
export async function restore(
  backup: string,
  folder: string,
  member: string,
  flags: readonly string[],
): Promise<void> {
  const target = ['--node-id', member, '--data-dir', join(folder, member)];
  const command = new TestProcess(process.execPath, [SERVER, 'restore', backup, ...target, ...flags]);
  assert.equal(await command.exited(), 0, command.output);
}
