import type { Context } from 'hono';
import { describe, expect, it } from 'vitest';

import { notLeader } from '../../testing/fake-node.ts';
import { setUp } from '../../testing/http-api.ts';
import { requireUnchangedPath } from './key-path.ts';

describe('a key with slashes in a path', () => {
  it.each(['users/ann', '/a//b/', 'cas/append/x', 'a%2Fb/%FF%0A', 'a/b%2Fcas'])('may be %s', async (key) => {
    const { app, call, upgraded } = setUp();
    await upgraded();
    const path = `/v1/kv/${key}`;
    await call('PUT', path, { value: '1' });
    await call('POST', `${path}/append`, { value: '0' });
    await call('POST', `${path}/increment`, {});
    await call('POST', `${path}/cas`, { expected: '11', value: 'done' });
    for (const spelling of [key, key.replaceAll('/', '%2F')])
      expect((await call('GET', `/v1/kv/${spelling}`)).body).toMatchObject({ value: 'done', version: 4 });
    expect((await app.request(path, { method: 'HEAD' })).status).toBe(200);
    expect((await call('POST', path)).headers.get('allow')).toBe('DELETE, GET, HEAD, PUT');
    expect((await call('DELETE', path)).body).toMatchObject({ succeeded: true });
    expect((await call('GET', path)).body).toMatchObject({ code: 'key_not_found' });
  });

  it.each(['a/append', 'a/b/cas', 'a/b/increment'])(
    'may not end in the name of an operation, as %s does',
    async (path) => {
      const { status, body } = await setUp().call('PUT', `/v1/kv/${path}`, { value: 'x' });
      expect(status).toBe(405);
      expect(body['error']).toMatch(/allows POST, not PUT.*%2F/);
    },
  );

  it.each(['a\\b', 'a/b/../c', 'a/%2e/b', 'a/.?x', 'm/../x', './x', 'm/%2E%2e/x', '../leases/1', 'm/..'])(
    'is refused if it is written as %s, because URL parsing would turn it into another key',
    async (key) => {
      const url = `/v1/kv/${key}`;
      const response = await setUp().app.request(url, { method: 'DELETE' }, { incoming: { url } });
      expect(response.status).toBe(400);
    },
  );

  it.each(['/v1/kv/a..b', '/v1/kv/...', '/v1/kv/m%2F..%2Fx', '/./v1/kv/x', '/v1/./kv/x', '/v1/kv/x?y=/../'])(
    'is accepted in %s, because URL parsing does not change the key',
    (url) => {
      const context = { env: { incoming: { url } } } as Context;
      expect(() => requireUnchangedPath(context)).not.toThrow();
    },
  );

  it('is unchanged in a redirect', async () => {
    const { call, node } = setUp();
    node.raiseLevel();
    node.error = notLeader('n2');
    const { headers } = await call(
      'PUT',
      '/v1/kv//a/b?lease=5',
      { value: 'x' },
      { 'seaworthy-pass-on': 'false' },
    );
    expect(headers.get('location')).toBe('http://two:7400/v1/kv//a/b?lease=5');
  });
});
