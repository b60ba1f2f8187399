import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { readRootPassword } from '../../config/root-password.ts';
import { decodeAccess, encodeAccess } from '../../machine/access/changes.ts';
import type { KvServer } from '../../server/kv-server.ts';
import { SECRET as secret, ServerCluster } from '../../testing/server-cluster.ts';

const rootPassword = 'the first password';
let cluster: ServerCluster;

beforeEach(async () => {
  cluster = await ServerCluster.create();
});
afterEach(() => cluster.close());

async function statusOf(server: KvServer, path: string, init: RequestInit = {}): Promise<number> {
  const response = await fetch(`${server.clientUrl}${path}`, init);
  await response.arrayBuffer();
  return response.status;
}

function untilStatus(status: number, ...request: Parameters<typeof statusOf>): Promise<number> {
  return until(`${status} for ${request[1]}`, () => statusOf(...request), { accept: (it) => it === status });
}

it('a follower with a root password turns access control on, and serves no client until then', async () => {
  await cluster.setMembers('n1', 'n2');
  await Promise.all([cluster.start('n1', { secret }), cluster.start('n2', { secret })]);
  await cluster.leader();
  await until('both to have their data', () => [...cluster.servers.values()].every(({ node }) => node));
  await cluster.stop('n1', 'n2');

  // Without a leader, n2 cannot create the user root. It must still refuse these requests, although it could answer
  // them from its own data.
  const n2 = await cluster.start('n2', { secret, rootPassword, electionTimeoutMs: 600_000 });
  expect(await statusOf(n2, '/v1/kv/a?consistency=serializable')).toBe(503);
  expect(await statusOf(n2, '/v1/users')).toBe(503);
  expect(await (await fetch(`${n2.clientUrl}/readyz`)).text()).toContain('root has not been created');
  await cluster.stop('n2');

  const [n1] = await Promise.all([
    cluster.start('n1', { secret }),
    cluster.start('n2', { secret, rootPassword, electionTimeoutMs: 1000 }),
  ]);
  await untilStatus(401, n1, '/v1/users');
  await untilStatus(200, n1, '/v1/users', {
    headers: { authorization: `Basic ${btoa(`root:${rootPassword}`)}` },
  });
});

it('a root password changes nothing once there are users', async () => {
  const first = await cluster.start('n1');
  await until(
    'a user',
    () => first.service.privileges.change(null, { do: 'set-user', name: 'a' }).then(() => true),
    {
      retryOnError: true,
    },
  );
  await cluster.stop('n1');

  const codes: string[] = [];
  const server = await cluster.start('n1', { rootPassword, onWarning: ({ code }) => codes.push(code) });
  await until('a warning', () => codes.includes('access_off'));
  await expect(
    server.service.privileges.change(null, { do: 'create-root', password: '' }),
  ).rejects.toMatchObject({
    code: 'already_exists',
  });
  await untilStatus(200, server, '/readyz');
  expect(await (await fetch(`${server.clientUrl}/v1/users`)).text()).not.toContain('root');
});

it('a "create-root" entry cannot be decoded below level 5, which matches earlier releases', () => {
  const entry = encodeAccess({ do: 'create-root', password: '' });
  expect(decodeAccess(entry, 4)).toBeNull();
  expect(decodeAccess(entry, 5)).toMatchObject({ change: { do: 'create-root' } });
});

it.each([
  [' with spaces \r\n', ' with spaces '],
  ['1234567\n', undefined],
  ['two lines\nof text', undefined],
  ['\ufeffwith a byte order mark', 'with a byte order mark'],
  ['U\0T\0F\0-\x001\x006\0', undefined],
  ['random \ufffd bytes', undefined],
])('a password file with the text %j gives the password %j', (text, password) => {
  const complaints: string[] = [];
  expect(readRootPassword('f', () => Buffer.from(text), complaints.push.bind(complaints))).toBe(password);
  expect(complaints).toHaveLength(password === undefined ? 1 : 0);
});

it("the server delays a login through etcd's API until the root user has been created", async () => {
  await cluster.setMembers('n1');
  const server = await cluster.start('n1');
  await server.ready();
  const { guard } = server.service.privileges;
  guard.requiresUsers = true;
  const catchUp = vi.spyOn(server.service.privileges, 'catchUp');
  const body = JSON.stringify({ name: 'root', password: rootPassword });
  const status = statusOf(server, '/v3/auth/authenticate', { method: 'POST', body });
  await until('the login to be tried again', () => catchUp.mock.calls.length > 1);
  guard.requiresUsers = false;
  expect(await status).toBe(400);
});
