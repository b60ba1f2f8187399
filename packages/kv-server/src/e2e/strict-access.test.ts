import { expect, it } from 'vitest';

import { startTestCluster } from '../test-cluster/index.ts';

it("the strict access rules protect the history, the status and other users' leases", async () => {
  await using cluster = await startTestCluster({ accessControl: true });
  const root = cluster.client;
  const { token } = await cluster.createUser('shop', [{ prefix: 'shop/', access: 'readwrite' }]);
  await using own = await root.lease({ ttlMs: 600_000 });
  await using foreign = await root.lease({ ttlMs: 600_000 });
  await root.put('shop/a', '', { lease: own.id });
  const post = async (
    path: string,
    body: object,
    headers: object = { authorization: token },
  ): Promise<string> => {
    const url = `http://${cluster.endpoints[0]?.replace('http://', '')}/v3/${path}`;
    const answer = await (
      await fetch(url, { method: 'POST', headers: { ...headers }, body: JSON.stringify(body) })
    ).text();
    return /etcdserver: ([a-z ]+)/.exec(answer)?.[1] ?? (answer.includes('"header"') ? 'ok' : answer);
  };
  const outcomes = async (): Promise<unknown[]> => {
    const { revision } = await root.put('bank/a', '', { lease: foreign.id });
    return [
      await post('lease/keepalive', { ID: own.id }),
      await post('lease/keepalive', { ID: foreign.id }),
      await post('lease/leases', {}),
      await post('kv/compaction', { revision }),
      await post('maintenance/status', {}, {}),
      (await root.examine()).some(({ about }) => about === 'access'),
    ];
  };
  const lax = ['ok', 'ok', 'ok', 'ok', 'ok', true];
  const denied = 'permission denied';
  const strict = ['ok', denied, denied, denied, 'user name is empty', false];
  expect(await outcomes()).toEqual(strict);
  await root.access.enable({ strict: false });
  // A cluster whose access control is on keeps its rules.
  await root.access.enable();
  expect(await outcomes()).toEqual(lax);
  await root.access.disable();
  await root.access.enable();
  expect(await outcomes()).toEqual(strict);
});

it("a renewal of another user's lease is denied, and the renewals that were sent with it succeed", async () => {
  await using cluster = await startTestCluster({ accessControl: true });
  const root = cluster.client;
  const { token } = await cluster.createUser('shop', [{ prefix: 'shop/', access: 'readwrite' }]);
  const shop = await cluster.connect({ token });
  await using own = await root.lease({ ttlMs: 600_000 });
  await using foreign = await root.lease({ ttlMs: 300_000 });
  await root.put('shop/a', '', { lease: own.id });
  await root.put('bank/a', '', { lease: foreign.id });
  const renewals = [own, foreign, own].map(({ id }) => shop.transaction({ then: [{ renew: id }] }));
  const renewed = { value: { succeeded: true, results: [{ lease: own.id, ttlMs: 600_000 }] } };
  expect(await Promise.allSettled(renewals)).toMatchObject([
    renewed,
    { reason: { code: 'permission_denied', outcome: 'none' } },
    renewed,
  ]);
});
