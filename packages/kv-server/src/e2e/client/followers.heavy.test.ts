import { until } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { startTestCluster } from '../../test-cluster/index.ts';
import { ServerCluster } from '../../testing/server-cluster.ts';

it("every node takes the writes of a plain HTTP client with a token, and checks the user's rights", async () => {
  await using cluster = await startTestCluster({ nodes: 3, accessControl: true });
  const { token } = await cluster.createUser('app', [{ prefix: 'app/', access: 'readwrite' }]);
  const json = (body: object) => ({ type: 'application/json', body: JSON.stringify(body) });
  const requests = [
    ['PUT', 'kv/app/a', json({ value: '1' }), 200],
    ['PUT', 'kv/app/large', { type: 'application/octet-stream', body: 'x'.repeat(1_000_000) }, 200],
    ['POST', 'txn', json({ then: [{ put: 'app/b', value: '1' }] }), 200],
    ['POST', 'leases', json({ ttlMs: 60_000 }), 201],
    ['POST', 'sessions', json({}), 201],
    ['DELETE', 'kv?prefix=app/', json({}), 200],
    ['PUT', 'kv/other', json({ value: '1' }), 403],
  ] as const;
  for (const endpoint of cluster.endpoints)
    for (const [method, path, { type, body }, expected] of requests) {
      const headers = { authorization: `Bearer ${token}`, 'content-type': type };
      const send = async () => {
        const response = await fetch(`${endpoint}/v1/${path}`, { method, headers, body });
        await response.arrayBuffer();
        return response;
      };
      const { status, redirected } = await until('an answer', send, {
        accept: (found) => found.status < 500,
      });
      expect({ path, status, redirected }).toEqual({ path, status: expected, redirected: false });
    }
});

it.each(['move', 'removal'])(
  'a planned %s of the leader fails no write of a plain HTTP client',
  async (change) => {
    const cluster = await ServerCluster.create();
    onTestFinished(() => cluster.close());
    // The long timeout keeps a busy machine from starting an election, or from cutting the handover short.
    const servers = await cluster.startThree({ electionTimeoutMs: 1_500 });
    const leader = await cluster.leader();
    const staying = servers.filter((server) => change === 'move' || server !== leader);
    const send = async (method: string, url: string): Promise<number> => {
      const headers = { 'content-type': 'application/json' };
      const response = await fetch(url, { method, headers, body: '{}' });
      await response.arrayBuffer();
      return response.status;
    };
    await cluster.untilSameLog();
    const statuses = new Set<number>();
    const moved = new AbortController();
    const writers = [...staying, ...staying, ...staying, ...staying].map(async ({ clientUrl }) => {
      while (!moved.signal.aborted) statuses.add(await send('POST', `${clientUrl}/v1/kv/count/increment`));
    });
    await until('a write', () => statuses.size > 0);
    const [method, path] = change === 'move' ? ['POST', 'leader'] : ['DELETE', `members/${leader.node?.id}`];
    statuses.add(await send(method, `${leader.clientUrl}/v1/${path}`));
    await until('a new leader', () => staying.some((server) => server !== leader && server.service.leads));
    moved.abort();
    await Promise.all(writers);
    expect([leader.service.leads, [...statuses]]).toEqual([false, [200]]);
  },
);
