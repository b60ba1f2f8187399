import { afterEach, beforeEach, expect, it } from 'vitest';

import { startAlone } from '../../testing/server-cluster.ts';

let server: Awaited<ReturnType<typeof startAlone>>;

beforeEach(async () => {
  server = await startAlone();
});

afterEach(() => server.end());

async function post(path: string, body: object, authorization = ''): Promise<Record<string, string>> {
  const headers = { 'content-type': 'application/json', ...(authorization === '' ? {} : { authorization }) };
  const response = await fetch(server.clientUrl + path, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
  });
  return (await response.json()) as Record<string, string>;
}

it('does not take a hashed password for an empty one', async () => {
  for (const call of ['add', 'changepw'])
    expect(await post(`/v3/auth/user/${call}`, { name: 'a', hashedPassword: 'JDJh' })).toMatchObject({
      code: 12,
    });
});

it('does not take a permission without keys for one with all keys', async () => {
  const answer = await post('/v1/roles', { name: 'r', permissions: [{ access: 'read' }] });
  expect(JSON.stringify(answer)).toContain('a permission needs');
});

it('logs in a name with a colon, until its password changes', async () => {
  const user = { name: 'system:ann', password: 'x' };
  await post('/v3/auth/user/add', { name: 'root', password: 'r' });
  await post('/v3/auth/user/grant', { user: 'root', role: 'root' });
  await post('/v3/auth/user/add', user);
  await post('/v3/auth/enable', {});
  const { token } = await post('/v3/auth/authenticate', user);
  expect(await post('/v3/auth/user/changepw', { ...user, password: 'y' }, token)).toHaveProperty('header');
  expect(await post('/v3/auth/user/changepw', user, token)).toMatchObject({ code: 16 });
});
