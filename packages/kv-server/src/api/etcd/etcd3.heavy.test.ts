import { once } from 'node:events';

import { until } from '@seaworthy/test-support';
import { Etcd3, type Watcher } from 'etcd3';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';

import { startAlone } from '../../testing/server-cluster.ts';

let server: Awaited<ReturnType<typeof startAlone>>;
let etcd: Etcd3;
const timers = vi.spyOn(globalThis, 'setTimeout');

beforeAll(async () => {
  server = await startAlone();
  etcd = new Etcd3({ hosts: server.clientUrl.replace('http://', '') });
});

afterEach(async () => {
  await etcd.delete().all();
});

afterAll(async () => {
  etcd.close();
  await server.end();
  // If the answer to a renewal arrives after the lease was revoked, etcd3 starts a timer for the lease's TTL and never
  // clears it.
  for (const { value } of timers.mock.results) (value as NodeJS.Timeout).unref();
});

/** Sends a request to the same store through its native API. */
const native = async (method: string, key: string, value = '', user = ''): Promise<string | undefined> => {
  const headers = {
    'content-type': 'application/octet-stream',
    accept: 'application/octet-stream',
    ...(user === '' ? {} : { authorization: `Basic ${Buffer.from(user).toString('base64')}` }),
  };
  const body = method === 'PUT' ? { body: value } : {};
  const response = await fetch(`${server.clientUrl}/v1/kv/${key}`, { method, headers, ...body });
  return response.ok ? await response.text() : undefined;
};
const valueOf = (key: string): Promise<string | undefined> => native('GET', key);

describe('the etcd3 client for Node', () => {
  it('sees the same keys as clients of the native API', async () => {
    await etcd.put('a').value('1');
    expect(await valueOf('a')).toBe('1');
    await native('PUT', 'b', '2');
    expect(await etcd.getAll().strings()).toEqual({ a: '1', b: '2' });
    expect(await etcd.getAll().sort('Mod', 'Descend').limit(1).keys()).toEqual(['b']);
    expect(await etcd.getAll().prefix('a').count()).toBe(1);
    await etcd.delete().key('a');
    expect(await etcd.get('a')).toBeNull();
  });

  it('runs conditional transactions atomically', async () => {
    const attempt = (): Promise<{ succeeded: boolean }> =>
      etcd.if('k', 'Create', '==', 0).then(etcd.put('k').value('mine')).else(etcd.get('k')).commit();
    expect((await attempt()).succeeded).toBe(true);
    expect((await attempt()).succeeded).toBe(false);
    await etcd.stm().transact(async (tx) => {
      await tx.put('k').value(`${await tx.get('k').string()}!`);
    });
    expect(await valueOf('k')).toBe('mine!');
  });

  it('watches a prefix, and resumes the watch from its last revision', async () => {
    const watcher: Watcher = await etcd.watch().prefix('w').create();
    const seen: string[] = [];
    watcher.on('put', ({ key, value }) => seen.push(`${key.toString()}=${value.toString()}`));
    watcher.on('delete', ({ key }) => seen.push(`-${key.toString()}`));
    await native('PUT', 'w1', 'x');
    await native('PUT', 'other', 'x');
    await native('DELETE', 'w1');
    await until('two events', () => seen.length >= 2);
    expect(seen).toEqual(['w1=x', '-w1']);
    await watcher.cancel();
  });

  it('attaches keys to leases, and uses locks and elections', async () => {
    const lease = etcd.lease(60);
    await lease.put('held').value('x');
    const id = await lease.grant();
    expect(await etcd.leaseClient.leaseTimeToLive({ ID: id, keys: true })).toMatchObject({
      grantedTTL: '60',
    });
    await lease.revoke();
    expect(await valueOf('held')).toBeUndefined();

    const order: string[] = [];
    const work = (name: string): Promise<void> =>
      etcd.lock('job').do(async () => {
        order.push(`${name} in`);
        await etcd.get('anything');
        order.push(`${name} out`);
      });
    const first = await etcd.lock('job').acquire();
    await expect(work('second')).rejects.toThrow(/lock/);
    await first.release();
    await work('third');
    expect(order).toEqual(['third in', 'third out']);

    const election = etcd.election('chief', 5);
    const campaign = election.campaign('me');
    await once(campaign, 'elected');
    expect(await election.leader()).toBe('me');
    await campaign.resign();
    expect(await election.leader()).toBeUndefined();
  });

  it('manages users and roles, which apply to the clients of every API', async () => {
    const root = await etcd.user('root').create('short');
    await root.addRole('root');
    const role = await etcd.role('reader').create();
    await role.grant({ permission: 'Read', range: etcd.range({ prefix: 'r' }) });
    const user = await etcd.user('ann').create('password of ann');
    await user.addRole(role);
    await etcd.auth.authEnable();
    const hosts = server.clientUrl.replace('http://', '');
    const asRoot = new Etcd3({ hosts, auth: { username: 'root', password: 'short' } });
    const asAnn = new Etcd3({ hosts, auth: { username: 'ann', password: 'password of ann' } });
    try {
      await asRoot.put('r1').value('x');
      expect(await asAnn.get('r1').string()).toBe('x');
      await expect(asAnn.put('r1').value('y')).rejects.toThrow(/permission denied/);
      await expect(etcd.get('r1')).rejects.toThrow(/user name is empty/);
      expect(await native('GET', 'r1', '', 'ann:password of ann')).toBe('x');
    } finally {
      await asRoot.auth.authDisable();
      asRoot.close();
      asAnn.close();
    }
    expect((await etcd.getRoles()).map(({ name }) => name)).toEqual(['reader', 'root']);
    await Promise.all([user.delete(), root.delete(), role.delete()]);
  });

  it('loses no grant or revocation when several run concurrently', async () => {
    const names = ['a', 'b', 'c', 'd'];
    const roles = await Promise.all(names.map((name) => etcd.role(name).create()));
    const user = await etcd.user('bob').create('x');
    const role = etcd.role('a');
    await Promise.all(names.flatMap((key) => [user.addRole(key), role.grant({ permission: 'Read', key })]));
    expect([(await user.roles()).length, (await role.permissions()).length]).toEqual([4, 4]);
    await Promise.all(
      names.flatMap((key) => [user.removeRole(key), role.revoke({ permission: 'Read', key })]),
    );
    expect([await user.roles(), await role.permissions()]).toEqual([[], []]);
    await Promise.all([user, ...roles].map((each) => each.delete()));
  });

  it('receives every key that a transaction read and deleted, even if the data exceeds the size of the history', async () => {
    const value = (number: number): Buffer => Buffer.alloc(500_000, number);
    for (let number = 10; number < 60; number++) await etcd.put(`big/${number}`).value(value(number));
    const grpcOptions = { 'grpc.max_receive_message_length': -1 };
    const large = new Etcd3({ hosts: server.clientUrl, grpcOptions });
    const range = { key: Buffer.from('big/'), range_end: Buffer.from('big0') };
    let isDone = false;
    const taking = large.kv
      .txn({ success: [{ request_range: range }, { request_delete_range: range }] })
      .finally(() => (isDone = true));
    // Keep writing, because writes free the memory of the compacted history.
    const write = async (): Promise<boolean> => {
      await etcd.put('other').value('x');
      return isDone;
    };
    await until('the transaction to end', write, { intervalMs: 0 });
    const kvs = (await taking).responses[0]?.response_range.kvs ?? [];
    large.close();
    expect(kvs.filter((kv, at) => kv.value.equals(value(10 + at))).length).toBe(50);
  });

  it('sorts more keys than the server handles in one tick', async () => {
    const keyOf = (number: number): string => `many/${(number * 7_919) % 4_200}`;
    for (let first = 0; first < 4_200; first += 120) {
      const success = Array.from({ length: 120 }, (_, at) => ({
        request_put: { key: Buffer.from(keyOf(first + at)), value: Buffer.from(`${9_999 - first - at}`) },
      }));
      await etcd.kv.txn({ success });
    }
    expect(await etcd.getAll().sort('Value', 'Descend').keys()).toEqual(
      Array.from({ length: 4_200 }, (_, number) => keyOf(number)),
    );
  });

  it("lists the cluster's members, status and alarms", async () => {
    const { members } = await etcd.cluster.memberList({ linearizable: true });
    expect(members).toMatchObject([{ name: 'n1', clientURLs: [server.clientUrl] }]);
    const status = await etcd.maintenance.status();
    expect(status.leader).toBe(members[0]?.ID);
    await expect(etcd.maintenance.alarm({ action: 'Get', alarm: 'None' })).resolves.toMatchObject({
      alarms: [],
    });
  });
});
