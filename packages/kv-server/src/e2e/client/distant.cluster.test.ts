import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { join } from 'node:path';

import { createClient } from '@seaworthy/client';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { findLeader, ProcessCluster, startAll, type Machine } from '../../testing/process-cluster.ts';

const ONE_WAY_MS = 150;

let processCluster: ProcessCluster;
const relays: Server[] = [];

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
});
afterAll(async () => {
  await processCluster.close();
  for (const relay of relays) relay.close();
});

function delay(from: Socket, to: Socket, opensAt: number): void {
  const steps: (() => void)[] = [];
  const later = (step: () => void): void => {
    steps.push(step);
    setTimeout(() => steps.shift()?.(), Math.max(0, opensAt - performance.now()) + ONE_WAY_MS);
  };
  from.on('data', (data: Buffer) => later(() => to.write(data)));
  from.on('error', () => undefined).on('close', () => later(() => to.end()));
}

/**
 * Starts a relay to the machine's peer port, and returns the relay's address. A round trip takes 300 ms, and connecting
 * takes one more round trip.
 */
async function distantAddressOf({ peers }: Machine): Promise<string> {
  const relay = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: '127.0.0.1', port: Number(peers.split(':')[1]), noDelay: true });
    const opensAt = performance.now() + 2 * ONE_WAY_MS;
    delay(near, far, opensAt);
    delay(far, near, opensAt);
  });
  relays.push(relay);
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(relay.address() as AddressInfo).port}`;
}

it('a cluster with TLS can replace a member when its nodes are 300 ms apart', async () => {
  const machines = await processCluster.machines('n1', 'n2', 'n3', 'n4');
  const [n1, n2, n3, n4] = machines;
  const [at1, at2, at3, at4 = ''] = await Promise.all(machines.map(distantAddressOf));
  const certificates = join(processCluster.directory, 'certificates');
  await n1.run('certs', certificates, 'nodes');
  const flags = ['--peer-tls-dir', join(certificates, 'nodes'), '--election-timeout-ms', '2000'];
  const list = ['--cluster', `n1=${at1},n2=${at2},n3=${at3}`];
  await startAll([n1, n2, n3], ...flags, ...list);
  n4.start(...flags, '--wait-to-be-added', '--advertise-peers', at4);
  const { followers } = await findLeader(n1, n2, n3);
  const [asked, other] = followers as [Machine, Machine];
  await Promise.all([asked.ready(), other.ready()]);
  await using client = createClient(asked.clients, { discover: false, timeoutMs: 60_000 });
  const { members } = await client.members.list();
  const statuses = await Promise.all(members.map((member) => client.members.status(member)));
  expect(statuses.map(({ node }) => node)).toEqual(['n1', 'n2', 'n3']);

  const [copy] = await processCluster.machines(other.name);
  await other.copyTo(copy.directory);
  copy.start(...flags, ...list, '--advertise-peers', copy.peers);
  expect(await copy.refusal()).toMatch(/is already running at/);

  const { id } = await client.members.replace(other.name, at4);
  expect(await client.members.untilVoter(id)).toMatchObject({ name: 'n4', role: 'voter' });
});
