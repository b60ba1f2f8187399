import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, expect, it } from 'vitest';

import type { KvServer } from '../server/kv-server.ts';
import { SECRET, ServerCluster } from '../testing/server-cluster.ts';

let cluster: ServerCluster;

beforeEach(async () => {
  cluster = await ServerCluster.create();
});

afterEach(() => cluster.close());

const READ = '/v1/kv/k?consistency=serializable';

async function send({ clientUrl }: KvServer, path: string, body?: object, token?: string) {
  const headers = { 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) };
  const more = body && { method: 'POST', body: JSON.stringify(body) };
  const response = await fetch(clientUrl + path, { headers, ...more });
  return { status: response.status, text: await response.text() };
}

it('a node that restarts while the others are down enforces the access rules that it had when it stopped', async () => {
  const [first] = (await cluster.startThree({ secret: SECRET, electionTimeoutMs: 1_000 })) as [KvServer];
  const change = (path: string, body: object) =>
    until(path, () => send(first, path, body), { accept: ({ status }) => status === 200 || status === 401 });
  await change('/v1/users', { name: 'admin', roles: ['root'] });
  const { token } = JSON.parse((await change('/v1/tokens', { user: 'admin' })).text) as { token: string };
  await change('/v1/access', { enabled: true });
  await cluster.stop('n2', 'n3', 'n1');
  const alone = await cluster.start('n1', { secret: SECRET });
  const anonymous = await until('an answer', () => send(alone, READ), {
    accept: ({ status }) => status !== 503,
  });
  expect(anonymous.status).toBe(401);
  expect((await send(alone, READ, undefined, token)).status).toBe(404);
});

it('a node refuses clients on every API until it knows the access rules', async () => {
  const empty = await cluster.start('n1', { waitToBeAdded: true });
  const etcd = [
    'kv/range',
    'auth/status',
    'maintenance/status',
    'maintenance/hash',
    'lease/leases',
    'cluster/member/list',
  ];
  const answers = await Promise.all([
    ...[READ, '/v1/access', '/v1/users', '/v1/roles', '/v1/tokens'].map((path) => send(empty, path)),
    send(empty, '/v1/backups?consistency=serializable', {}),
    ...etcd.map((path) =>
      send(empty, `/v3/${path}`, path === 'kv/range' ? { key: 'aw==', serializable: true } : {}),
    ),
  ]);
  expect(answers.filter(({ status }) => status !== 503)).toEqual([]);
  expect((await send(empty, '/livez/serializable_read')).status).toBe(200);
});
