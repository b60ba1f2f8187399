import type { Client } from '@seaworthy/client';
import { startTestCluster } from '@seaworthy/kv-server/testing';
import { expect, it } from 'vitest';

import { startShop, type Shop } from './shop.ts';

/** Timeouts that are long enough for a busy machine. */
const PATIENT = { timeoutMs: 60_000 };
const SOON = { timeout: 60_000 };

function start(kv: Client, name: string, onError: (error: unknown) => void = () => undefined): Promise<Shop> {
  return startShop(kv, name, { url: `http://${name}`, ttlMs: 1000, reportEveryMs: 50, onError });
}

it('the shop can follow its feature flags with permissions on shop/ only', async () => {
  await using cluster = await startTestCluster({ accessControl: true, client: PATIENT });
  const user = await cluster.createUser('shop', [{ prefix: 'shop/', access: 'readwrite' }]);
  const errors: unknown[] = [];
  await using shop = await start(await cluster.connect(user), 'a', (error) => errors.push(error));
  expect(shop.greeting()).toBe('Hello');

  await cluster.client.put('shop/flags/broken', 'yes');
  await cluster.client.put('shop/flags/pirate', '{"enabled":true}');
  await expect.poll(() => shop.greeting(), SOON).toBe('Ahoy');
  expect(errors).toContainEqual(expect.objectContaining({ code: 'invalid_value' }));
});

it('the shop counts every visit exactly once while the store loses its leader', async () => {
  await using cluster = await startTestCluster({ nodes: 3, client: PATIENT });
  await using shop = await start(cluster.client, 'a');

  const visits = Array.from({ length: 20 }, () => shop.visit());
  await cluster.stopLeader();
  expect(new Set(await Promise.all(visits)).size).toBe(20);
  expect(await shop.visit()).toBe(21);
});

it('the shop moves its job away from an instance that is cut off', async () => {
  await using cluster = await startTestCluster({ client: PATIENT });
  const other = await cluster.connect();
  const report = async (): Promise<string | undefined> => (await other.get('shop/report'))?.text;
  await using a = await start(cluster.client, 'a');
  await a.visit();
  await expect.poll(report, SOON).toBe('a counted 1 visits');
  await using b = await start(other, 'b');

  cluster.cutOff();
  await expect.poll(report, SOON).toBe('b counted 1 visits');
  await expect.poll(() => b.instances(), SOON).toEqual(['http://b']);

  cluster.heal();
  await expect.poll(() => b.instances(), SOON).toEqual(['http://a', 'http://b']);
});
