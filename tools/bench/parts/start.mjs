import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';

import { freePorts, until } from '@seaworthy/test-support';
import { spawnEtcd, spawnServer, stop } from '@seaworthy/test-support/servers';

import { EMPTY_NODE, timeCommand } from './commands.mjs';
import { Rounds } from './rounds.mjs';

const POLL_MS = 5;
const SEAWORTHY = { name: 'seaworthy' };

/**
 * Times one node from the start of its process until it reports that it is ready, first on an empty directory and then
 * after a restart.
 */
export async function measureStart({ directory, etcd, rounds }) {
  const measured = new Rounds();
  // The first round fills the caches, and is dropped.
  await measureRound(directory, etcd, new Rounds());
  for (let round = 0; round < rounds; round++) await measureRound(directory, etcd, measured);
  return measured.rows();
}

async function measureRound(directory, etcd, measured) {
  const folder = await mkdtemp(join(directory, 'round-'));
  const ports = await freePorts(4);
  const [client, peer, etcdClient, etcdPeer] = ports.map((port) => `127.0.0.1:${port}`);
  const etcdMember = { name: 'e1', client: etcdClient, peer: etcdPeer, advertised: etcdPeer };
  const timeEmptyNode = async () => ({ ms: await timeCommand(process.execPath, ['-e', '0']) });
  const timeSeaworthy = (member) => timeStart(() => spawnServer(folder, member), `http://${client}/readyz`);
  for (const shape of ['first start', 'restart']) {
    measured.add(shape, EMPTY_NODE, await timeEmptyNode());
    measured.add(shape, SEAWORTHY, await timeSeaworthy({ id: 'n1', client, peer }));
    if (etcd === undefined) continue;
    const spawn = () => spawnEtcd(etcd.program, folder, etcdMember, [etcdMember]);
    measured.add(shape, etcd, await timeStart(spawn, `http://${etcdClient}/health`));
  }
  // No cluster can know an address with port 0, so this node need not wait for the split-brain guard.
  const shape = 'first start, any peer port';
  measured.add(shape, EMPTY_NODE, await timeEmptyNode());
  measured.add(shape, SEAWORTHY, await timeSeaworthy({ id: 'n2', client, peer: '127.0.0.1:0' }));
}

async function timeStart(spawn, url) {
  const began = performance.now();
  const server = spawn();
  const isReady = async () => {
    const response = await fetch(url);
    await response.arrayBuffer();
    return response.ok;
  };
  await until(`${url} to succeed`, isReady, { retryOnError: true, intervalMs: POLL_MS });
  const ms = performance.now() - began;
  await stop([server], 'SIGTERM');
  return { ms };
}
