import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';

import { connect } from '@seaworthy/client';
import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { GatewayClient } from '../../commands/restore/etcd/gateway-client.test.support.ts';
import { cluster, ProcessCluster, untilVoters } from '../../testing/process-cluster.ts';
import { startAlone } from '../../testing/server-cluster.ts';

let processCluster: ProcessCluster;

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
});
afterAll(() => processCluster.close());

async function writeBackup(file: string): Promise<void> {
  const server = await startAlone();
  const kv = await connect({ endpoints: [server.clientUrl] });
  try {
    await kv.put('a', 'of the backup');
    await kv.backup(file);
  } finally {
    await kv.close();
    await server.end();
  }
}

it('--restore-from starts a new cluster, and never replaces an existing cluster', async () => {
  const file = join(processCluster.directory, 'backup');
  const nodes = await processCluster.machines('n1', 'n2');
  const [n1, n2] = nodes;
  const flags = [...cluster(...nodes), '--restore-from', file];

  // If the backup is damaged, the nodes must not start an empty cluster instead.
  await writeFile(file, 'no backup');
  for (const node of nodes) node.start(...flags);
  expect(await n1.program.exited()).toBe(65);
  expect(await n2.status()).toBeNull();

  await rm(file);
  await writeBackup(file);
  // Simulate a restore that was killed while it moved its files into place.
  await mkdir(join(n1.directory, 'restoring', 'wal'), { recursive: true });
  await writeFile(join(n1.directory, 'restoring', 'identity'), '');
  await mkdir(join(n1.directory, 'snapshots'));
  n1.start(...flags);
  await untilVoters(n2, 'n1', 'n2');
  const kv = await connect({ endpoints: [n2.url], timeoutMs: 60_000 });
  try {
    expect((await kv.get('a'))?.text).toBe('of the backup');
    // n1 asks n2 for the member list below, and a node reports a member list only once it knows that the list is
    // committed.
    await kv.put('b', 'after the promotion');
    await until('n2 to apply a write that follows its promotion', () =>
      fetch(`${n2.url}/v1/kv/b?consistency=serializable`).then(({ ok }) => ok),
    );
  } finally {
    await kv.close();
  }

  await n2.says(/--restore-from is ignored/);

  await n1.kill();
  await n1.empty();
  await n1.start(...flags).says(/trying to join/);
  expect(n1.log).not.toContain('restoring');

  // Without its peer in the list, the wiped node restores the backup again. It stops when that peer returns.
  for (const node of nodes) await node.kill();
  await n1.empty();
  n1.start(...cluster(n1), '--restore-from', file);
  await untilVoters(n1, 'n1');
  n2.start(...flags);
  expect(await n1.program.exited()).toBe(65);
  expect(n1.log).toContain('contains n1 of a separate cluster');
});

it('--restore-end-leases prevents the leases in an etcd snapshot from being renewed', async () => {
  const file = join(processCluster.directory, 'etcd.db');
  const zipped = await readFile(new URL('../../commands/restore/etcd/etcd-3.4.test.db.gz', import.meta.url));
  await writeFile(file, gunzipSync(zipped));
  const [node] = await processCluster.machines('alone');
  await node
    .start(...cluster(node), '--restore-from', file, '--restore-end-leases')
    .says(/restored 122 keys/);
  const root = await until('a login', () =>
    new GatewayClient(node.url).logIn('root', 'sesame').catch(() => null),
  );
  await expect(root.put('new', '', '7587869753309471237')).rejects.toThrow('lease not found');
});
