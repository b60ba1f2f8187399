import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { SeededRandom } from '@seaworthy/core/testing';
import { freePorts, TestProcess, until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { SECRET, ServerCluster } from '../../../testing/server-cluster.ts';
import { restoreNode, type Restored } from '../restore-node.ts';
import { base64, GatewayClient } from './gateway-client.test.support.ts';

/**
 * On Debian, the packages are `etcd-server` and `etcd-client`. To test the files of another etcd release, put that
 * release first on `PATH`.
 */
const isInstalled =
  spawnSync('etcd', ['--version']).status === 0 && spawnSync('etcdctl', ['version']).status === 0;

describe.skipIf(!isInstalled)('a snapshot that etcd has written', () => {
  let cluster: ServerCluster;
  let daemon: TestProcess;
  let etcdUrl: string;
  let etcd: GatewayClient;

  beforeEach(async () => {
    cluster = await ServerCluster.create();
    const [clients, peers] = await freePorts(2);
    etcdUrl = `http://127.0.0.1:${clients}`;
    daemon = new TestProcess('etcd', [
      ...['--data-dir', join(cluster.directory, 'etcd'), '--listen-peer-urls', `http://127.0.0.1:${peers}`],
      ...['--listen-client-urls', etcdUrl, '--advertise-client-urls', etcdUrl],
      ...['--heartbeat-interval', '20', '--election-timeout', '100'],
      ...['--bcrypt-cost', '4', '--max-request-bytes', '6000000'],
    ]);
    etcd = new GatewayClient(etcdUrl);
    await until('etcd to start', () => etcd.call('kv/range', { key: base64('a') }), { retryOnError: true });
  });

  afterEach(async () => {
    await daemon.stop('SIGKILL');
    await cluster.close();
  });

  async function etcdctl(url: string, ...args: readonly string[]): Promise<void> {
    const flags = ['--endpoints', url, '--dial-timeout', '60s', '--command-timeout', '60s'];
    await promisify(execFile)('etcdctl', [...flags, ...args], { env: { ...process.env, ETCDCTL_API: '3' } });
  }

  async function save(url: string, ...flags: readonly string[]): Promise<string> {
    const file = join(cluster.directory, 'snapshot');
    await etcdctl(url, ...flags, 'snapshot', 'save', file);
    return file;
  }

  function restore(file: string, name: string, skipsHashCheck = false): Promise<Restored> {
    const node = { name, directory: join(cluster.directory, name), cluster: 'seaworthy' };
    return restoreNode({ file, key: null, skip: 0, keepsAccess: true, skipsHashCheck, node });
  }

  async function start(name: string): Promise<GatewayClient> {
    const server = await cluster.start(name);
    await server.ready();
    return new GatewayClient(server.clientUrl);
  }

  async function grant(ID = '0'): Promise<string> {
    return String((await etcd.call('lease/grant', { TTL: 600, ID }))['ID']);
  }

  /** Makes random changes, and resolves to the last revision. */
  async function changeKeys(random: SeededRandom, leases: readonly string[]): Promise<number> {
    const below = (end: number): number => random.uint32() % end;
    for (let count = 0; count < 20; count++) {
      const success = [...new Set(Array.from({ length: 8 }, () => base64(`k${below(60)}`)))].map((key) => {
        const value = base64(String(count).repeat(below(2) === 0 ? below(3) : below(5_000)));
        const lease = leases[below(2 * leases.length)] ?? '0';
        return below(4) === 0 ? { request_delete_range: { key } } : { request_put: { key, value, lease } };
      });
      await etcd.call('kv/txn', { success });
    }
    return await etcd.put('last', '');
  }

  async function accessAndLeases(client: GatewayClient, leases: readonly string[]): Promise<unknown> {
    const answers = await Promise.all([
      client.call('auth/user/list'),
      client.call('auth/user/get', { name: 'ann' }),
      client.call('auth/role/get', { role: 'mixed' }),
      ...leases.map((ID) => client.call('lease/timetolive', { ID, keys: true })),
    ]);
    return answers.map(({ header: _header, TTL: _left, keys = [], ...rest }) => ({
      ...rest,
      keys: (keys as string[]).sort(),
    }));
  }

  it('is restored as a three-node cluster that gives the same answers as etcd', async () => {
    const random = new SeededRandom(40);
    const leases = [await grant(), await grant('7'), await grant('-7'), await grant(String(2n ** 63n - 1n))];
    const compacted = await changeKeys(random, leases);
    const last = await changeKeys(random, leases);
    await etcd.call('kv/compaction', { revision: compacted });
    await etcd.call('auth/role/add', { name: 'mixed' });
    for (const [permType, key, end] of [
      ['READ', 'a', ''],
      ['WRITE', 'b', 'c'],
      ['READWRITE', 'k', '\0'],
    ] as const)
      await etcd.call('auth/role/grant', {
        name: 'mixed',
        perm: { permType, key: base64(key), range_end: base64(end) },
      });
    for (const [name, role] of Object.entries({ root: 'root', ann: 'mixed' })) {
      await etcd.call('auth/user/add', { name, password: `${name}'s` });
      await etcd.call('auth/user/grant', { user: name, role });
    }
    const { events } = await etcd.watch(compacted + 1, last);
    await etcd.call('auth/enable');
    await etcd.logIn('root', "root's");
    const file = await save(etcdUrl, '--user', "root:root's");
    const [keys, old, rest] = [
      await etcd.keys(),
      await etcd.keys(compacted),
      await accessAndLeases(etcd, leases),
    ];
    const ahead = await etcd.put('lost', '');

    const { floor } = await restore(file, 'n1');
    // The other nodes start from a snapshot that this node has taken itself.
    await cluster.setMembers('n1', 'n2', 'n3');
    const first = await cluster.start('n1', { secret: SECRET, snapshotEveryEntries: 1 });
    await until('a snapshot', () => (first.status()?.snapshot ?? 0) > 1);
    const { peerAddress } = first;
    for (const name of ['n2', 'n3'])
      await cluster.start(name, { secret: SECRET, join: [`${peerAddress?.host}:${peerAddress?.port}`] });
    await until('three voters', () => first.status()?.voters.length === 3);
    for (const server of cluster.servers.values()) {
      await server.ready();
      const client = await new GatewayClient(server.clientUrl).logIn('root', "root's");
      expect(await client.keys()).toEqual(keys);
      expect(await client.keys(compacted)).toEqual(old);
      expect((await client.watch(compacted + 1, last)).events).toEqual(events);
      expect(await client.watch(ahead + 1, floor)).toEqual({ events: [], compactRevision: String(floor) });
      expect(await accessAndLeases(client, leases)).toEqual(rest);
    }

    await restore(await save(first.clientUrl, '--user', "root:root's"), 'again');
    const again = await (await start('again')).logIn('root', "root's");
    expect(await again.keys()).toEqual(keys);
    expect(await again.put('new', '')).toBeGreaterThan(floor);
  });

  it("keeps the order of an election's candidates when the file is the database of a stopped etcd", async () => {
    const [leader, second, third] = [await grant(), await grant('9'), await grant('8')];
    for (const lease of [leader, second, third])
      await etcd.put(`chief/${BigInt(lease).toString(16)}`, lease, lease);
    // A compaction removes this deletion, and with it the only change at the last revision.
    const last = (await etcd.put('gone', '')) + 1;
    await etcd.call('kv/deleterange', { key: base64('gone') });
    await etcd.call('kv/compaction', { revision: last, physical: true });
    await daemon.stop();
    const { summary } = await restore(join(cluster.directory, 'etcd/member/snap/db'), 'n1', true);
    expect(summary).toContain(`3 keys at revision ${last} `);
    const client = await start('n1');
    for (const lease of [leader, second, third]) {
      expect(await client.call('election/leader', { name: base64('chief') })).toMatchObject({
        kv: { lease },
      });
      await client.call('lease/revoke', { ID: lease });
    }
  });

  it('is refused if it contains a value that is too large', async () => {
    await etcd.put('huge', 'x'.repeat(4_200_000));
    await expect(restore(await save(etcdUrl), 'n1')).rejects.toThrow(/cannot be restored[^]*"huge"/);
    await etcd.call('kv/deleterange', { key: base64('huge') });
    const last = await etcd.put('a', '1');
    const { floor } = await restore(await save(etcdUrl), 'n1');
    const client = await start('n1');
    expect(await client.keys()).toEqual(await etcd.keys());
    expect(await client.watch(last, floor)).toEqual({ events: [], compactRevision: String(last + 1) });
  });
});
