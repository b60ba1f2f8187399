import { hashSync } from 'bcryptjs';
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

it('the server does not mistake a hashed password for an empty password', async () => {
  for (const call of ['add', 'changepw'])
    expect(await post(`/v3/auth/user/${call}`, { name: 'a', hashedPassword: 'JDJh' })).toMatchObject({
      code: 3,
    });
});

it('the server supports bcrypt password hashes, unless their cost is too high', async () => {
  const base64 = (hash: string): string => Buffer.from(hash).toString('base64');
  const hashed = (password: string): object => ({
    name: 'root',
    hashedPassword: base64(hashSync(password, 4)),
  });
  await post('/v3/auth/user/add', hashed('first'));
  await post('/v3/auth/user/grant', { user: 'root', role: 'root' });
  const costly = { name: 'root', hashedPassword: base64(hashSync('x', 4).replace('$04$', '$15$')) };
  expect((await post('/v3/auth/user/changepw', costly))['message']).toContain('the maximum is 14');
  await post('/v3/auth/enable', {});
  const { token } = await post('/v3/auth/authenticate', { name: 'root', password: 'first' });
  expect(await post('/v3/auth/user/changepw', hashed('second'), token)).toHaveProperty('header');
  expect(await post('/v3/auth/authenticate', { name: 'root', password: 'first' })).toMatchObject({ code: 3 });
});

it('the server does not mistake a permission without keys for a permission on all keys', async () => {
  const answer = await post('/v1/roles', { name: 'r', permissions: [{ access: 'read' }] });
  expect(JSON.stringify(answer)).toContain('a permission needs');
});

it('a user whose name contains a colon can log in, and the token is valid until the password changes', async () => {
  const user = { name: 'system:ann', password: 'x' };
  await post('/v3/auth/user/add', { name: 'root', password: 'r' });
  await post('/v3/auth/user/grant', { user: 'root', role: 'root' });
  await post('/v3/auth/user/add', user);
  await post('/v3/auth/enable', {});
  const { token } = await post('/v3/auth/authenticate', user);
  expect(await post('/v3/auth/user/changepw', { ...user, password: 'y' }, token)).toHaveProperty('header');
  expect(await post('/v3/auth/user/changepw', user, token)).toMatchObject({ code: 16 });
});
