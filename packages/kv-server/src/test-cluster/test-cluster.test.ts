import { connect } from '@seaworthy/client';
import { describe, expect, it } from 'vitest';

import { startTestCluster, type TestClusterOptions } from './index.ts';

const client = { timeoutMs: 60_000 };
const BRIEFLY = { timeoutMs: 30 };

describe('a test cluster', () => {
  it('shares nothing with another test cluster, and offers every operation as soon as it has started', async () => {
    const started = await Promise.all([startTestCluster({ client }), startTestCluster({ client })]);
    await using one = started[0];
    await using other = started[1];
    expect((await fetch(`${one.endpoints[0]}/v1/kv`)).status).toBe(200);
    await one.client.put('a', '1');
    expect(await other.client.get('a')).toBeNull();
  });

  it('cuts off a single client or all clients of its endpoints, and lets them connect again', async () => {
    await using cluster = await startTestCluster({ client });
    await using application = await connect({ endpoints: cluster.endpoints, ...client });
    const further = await cluster.connect();
    cluster.cutOff();
    await further.put('a', '1');
    for (const each of [cluster.client, application]) await expect(each.get('a', BRIEFLY)).rejects.toThrow();

    cluster.cutOff(further);
    cluster.heal(cluster.client);
    expect((await application.get('a'))?.text).toBe('1');
    await expect(further.get('a', { timeoutMs: 300 })).rejects.toThrow();
    cluster.heal();
    expect((await further.get('a'))?.text).toBe('1');
    expect(() => cluster.cutOff(application)).toThrow('expected cluster.client');
    await expect(cluster.createUser('app', [])).rejects.toThrow('accessControl: true');
  });

  it('creates users whose rights are limited to a prefix', async () => {
    await using cluster = await startTestCluster({ accessControl: true, client });
    const user = await cluster.connect(
      await cluster.createUser('app', [{ prefix: 'app/', access: 'readwrite' }]),
    );
    await user.put('app/a', '1');
    await expect(user.put('b', '1')).rejects.toMatchObject({ code: 'permission_denied' });
    await cluster.client.put('b', '1');
    const url = `${cluster.endpoints[0]}/v1/kv/b`;
    const headers = { authorization: `Bearer ${cluster.credentials.token}` };
    expect([(await fetch(url)).status, (await fetch(url, { headers })).status]).toEqual([401, 200]);
  });

  it('closes its clients when it is closed, even during a restart', async () => {
    const cluster = await startTestCluster({ client });
    const further = await cluster.connect();
    await cluster.stopLeader();
    await Promise.allSettled([cluster.restart(), cluster.close()]);
    await cluster.close();
    expect([cluster.client.closed, further.closed]).toEqual([true, true]);
    await expect(cluster.connect()).rejects.toMatchObject({ code: 'closed' });
  });

  it.each([
    [3, 'expected options such as { nodes: 3 }'],
    [{ nodes: 0 }, 'from 1 to 7'],
    [{ node: 3 }, 'no option node'],
    [{ server: { dataDirectory: 'data' } }, 'no server.dataDirectory'],
    [{ client: { timeoutMs: -1 } }, 'timeoutMs'],
  ])('refuses the options %j', async (options, message) => {
    await expect(startTestCluster(options as TestClusterOptions)).rejects.toThrow(message);
  });
});
