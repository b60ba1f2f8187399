import { until } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { startTestCluster } from '../../test-cluster/index.ts';

const client = { timeoutMs: 60_000 };

it('a mirror survives an outage during which the history is compacted', async () => {
  await using cluster = await startTestCluster({ nodes: 3, accessControl: true, client });
  const root = cluster.client;
  const app = await cluster.connect(await cluster.createUser('app', [{ prefix: 'f/', access: 'read' }]));
  await expect(app.mirror()).rejects.toMatchObject({ code: 'permission_denied' });
  await root.put('f/old', '1');
  await using mirror = await app.scope('f/').mirror({ maxLagMs: 500 });
  const told: string[] = [];
  mirror.on('change', ({ events, reloaded }) =>
    told.push(`${reloaded} ${events.map(({ key }) => key).join()}`),
  );
  mirror.on('error', ({ code }) => told.push(code));

  await cluster.stopLeader();
  await mirror.waitFor((await root.put('f/kept', '2')).revision);
  await mirror.waitFor((await root.put('elsewhere', '3')).revision);
  cluster.cutOff(app);
  await until('the mirror to be out of date', () => !mirror.current);
  await root.delete('f/old');
  const { revision } = await root.put('f/new', '4');
  await root.compact(revision);
  // Each of the two remaining nodes is known to have compacted once it has applied this later write.
  await root.put('elsewhere', '5');
  for (const endpoint of await reachable())
    await until('the compaction', async () => {
      return (await root.get('elsewhere', { consistency: 'serializable', endpoint }))?.text === '5';
    });
  cluster.heal();
  await mirror.waitFor(revision);
  expect([...mirror].map(({ key }) => key)).toEqual(['kept', 'new']);

  await root.access.setRole('app', []);
  await until('the mirror to end', () => mirror.signal.aborted);
  expect(told).toEqual(['false kept', 'true new,old', 'permission_denied']);

  async function reachable(): Promise<string[]> {
    return (await root.status()).filter((status) => status.reachable).map(({ endpoint }) => endpoint);
  }
});

it('a mirror reports a revision as one change even if the revision spans several pages', async () => {
  await using cluster = await startTestCluster({ client });
  const kv = cluster.client;
  await using mirror = await kv.mirror();
  const sizes: number[] = [];
  mirror.on('change', () => sizes.push(mirror.size));
  const value = new Uint8Array(8_000);
  const then = Array.from({ length: 100 }, (_, at) => ({ put: Uint8Array.of(0x80 + at), value }));
  await mirror.waitFor((await kv.transaction({ then })).revision);
  await using second = await kv.mirror();
  expect(second.size).toBe(100);
  await mirror.waitFor((await kv.deleteRange({ prefix: '' })).revision);
  expect(sizes).toEqual([100, 0]);
});
