import { describe, expect, it } from 'vitest';

import { setUp } from '../../testing/http-api.ts';

const LIMITS = { keyBytes: 32, valueBytes: 100_000, frameBytes: 1_000_000, inFlight: 8 };

async function withKeys(...keys: string[]) {
  const api = setUp(LIMITS);
  await api.upgraded();
  for (const key of keys) await api.call('PUT', `/v1/kv/${key}`, { value: `of ${key}` });
  const get = async (path: string) => (await api.call('GET', path)).body;
  const post = async (path: string, body: unknown) => await api.call('POST', path, body);
  const keysAt = async (path: string): Promise<string> =>
    ((await get(path))['items'] as { key: string }[]).map(({ key }) => key).join(' ');
  return { ...api, get, post, keysAt };
}

describe('ranges over HTTP', () => {
  it('are listed in order, by prefix and bounds', async () => {
    const { get, keysAt } = await withKeys('b%2F2', 'a', 'b%2F1', 'c', 'b%20x', '%FF');
    expect(await keysAt('/v1/kv')).toBe('a b x b/1 b/2 c /w==');
    expect(await keysAt('/v1/kv?prefix=b/')).toBe('b/1 b/2');
    expect(await keysAt('/v1/kv?prefix=b%2F&from=b/2')).toBe('b/2');
    expect(await keysAt('/v1/kv?prefix=b+')).toBe('b x');
    expect(await keysAt('/v1/kv?from=b&to=c&reverse=true')).toBe('b/2 b/1 b x');
    expect(await keysAt('/v1/kv?prefix=b&from=c')).toBe('');
    expect(await get('/v1/kv?from=c&keysOnly=true')).toEqual({
      revision: 6,
      items: [
        { key: 'c', createRevision: 4, modRevision: 4, version: 1 },
        { key: '/w==', keyEncoding: 'base64', createRevision: 6, modRevision: 6, version: 1 },
      ],
      next: null,
    });
    expect(await get('/v1/kv?prefix=a&encoding=base64')).toMatchObject({
      items: [{ key: 'a', value: 'b2YgYQ==', encoding: 'base64' }],
    });
  });

  it.each(['', '&reverse=true'])('are paginated at a single revision (query: limit=2%s)', async (order) => {
    const { call, get } = await withKeys('a', 'b%FF%26', 'b%25+%3D', 'c', 'd');
    const seen: string[] = [];
    let next: unknown = `/v1/kv?limit=2&keysOnly=true${order}`;
    while (typeof next === 'string') {
      const page = await get(next);
      seen.push(...(page['items'] as { key: string }[]).map(({ key }) => key));
      expect(page['revision']).toBe(5);
      await call('PUT', `/v1/kv/a${seen.length}`, { value: 'late' });
      ({ next } = page);
    }
    const all = ['a', 'b%+=', 'Yv8m', 'c', 'd'];
    expect(seen).toEqual(order === '' ? all : all.toReversed());
  });

  it('are counted, however many keys there are', async () => {
    const { call, get, service } = await withKeys();
    for (let part = 0; part < 12; part++) {
      const then = Array.from({ length: 1_000 }, (_, at) => ({ put: `k${part}-${at}`, value: '' }));
      expect((await call('POST', '/v1/txn', { then })).status).toBe(200);
    }
    expect(await get('/v1/kv?prefix=k&count=true')).toEqual({ count: 12_000, revision: 12 });
    expect(await get('/v1/kv?prefix=k11&count=true&revision=11')).toEqual({ count: 0, revision: 11 });
    expect(service.memory.taken).toBe(0);
    expect(await call('DELETE', '/v1/kv?prefix=k')).toMatchObject({
      status: 413,
      body: { code: 'transaction_too_large' },
    });
  });

  it('are deleted only if the request gives a prefix or a bound', async () => {
    const { call, machine } = await withKeys('a', 'b1', 'b2');
    for (const query of ['', '?', '?prefix=', '?from=', '?prefix=&to=b', '?x=1', '?from=b&to=a'])
      expect(await call('DELETE', `/v1/kv${query}`)).toMatchObject({
        status: 400,
        body: { code: 'invalid_request' },
      });
    expect(machine.keys).toBe(3);
    const deleted = { succeeded: true, revision: 4, deleted: 2 };
    expect((await call('DELETE', '/v1/kv?prefix=b')).body).toEqual(deleted);
    expect((await call('DELETE', '/v1/kv?prefix=b')).body).toMatchObject({ succeeded: false, deleted: 0 });
    expect((await call('DELETE', '/v1/kv?from=%00')).body).toMatchObject({ deleted: 1 });
  });
});

describe('history over HTTP', () => {
  it('can be read until it is compacted', async () => {
    const { call, get, post } = await withKeys('a');
    await call('PUT', '/v1/kv/a', { value: 'second' });
    await call('DELETE', '/v1/kv/a');
    expect(await get('/v1/kv/a?revision=1')).toEqual({
      value: 'of a',
      encoding: 'utf8',
      createRevision: 1,
      modRevision: 1,
      version: 1,
      revision: 1,
    });
    expect(await get('/v1/kv?revision=2')).toMatchObject({ revision: 2, items: [{ value: 'second' }] });
    expect(await call('GET', '/v1/kv/a?revision=9')).toMatchObject({
      status: 400,
      body: { code: 'future_revision' },
    });
    expect((await post('/v1/compact', { revision: 2 })).body).toEqual({
      succeeded: true,
      revision: 3,
      since: 2,
    });
    expect(await call('GET', '/v1/kv/a?revision=1')).toMatchObject({
      status: 410,
      body: { code: 'compacted', since: 2, retryable: false },
    });
    expect((await post('/v1/compact', { revision: 9 })).body['code']).toBe('future_revision');
    expect((await post('/v1/compact', {})).status).toBe(400);
  });
});

describe('a transaction over HTTP', () => {
  it('is atomic, and returns its results', async () => {
    const { post, get } = await withKeys('a', 'b');
    const plan = {
      if: [
        { of: 'a', value: 'of a' },
        { of: 'z', exists: false },
        { of: { prefix: 'a' }, version: 0, is: 'greater' },
      ],
      then: [
        { put: 'a', value: '1', previous: true },
        { increment: 'n', by: 7 },
        { delete: { from: 'b', to: 'c' } },
        { get: { prefix: '' }, want: 'keys', limit: 1 },
        { if: [{ of: 'a', lease: 5 }], else: [{ get: 'a' }] },
      ],
    };
    expect((await post('/v1/txn', plan)).body).toEqual({
      succeeded: true,
      revision: 3,
      results: [
        {
          did: 'put',
          previous: {
            key: 'a',
            value: 'of a',
            encoding: 'utf8',
            createRevision: 1,
            modRevision: 1,
            version: 1,
          },
        },
        { did: 'add', value: 7 },
        { did: 'delete', deleted: 1 },
        {
          did: 'get',
          items: [{ key: 'a', createRevision: 1, modRevision: 3, version: 2 }],
          count: 1,
          more: true,
        },
        {
          did: 'choose',
          succeeded: false,
          results: [
            {
              did: 'get',
              items: [
                { key: 'a', value: '1', encoding: 'utf8', createRevision: 1, modRevision: 3, version: 2 },
              ],
              count: 1,
              more: false,
            },
          ],
        },
      ],
    });
    expect((await post('/v1/txn', plan)).body).toMatchObject({ succeeded: false, revision: 3, results: [] });
    expect(await get('/v1/kv/n')).toMatchObject({ value: '7' });
  });

  it('supports long values and base64-encoded bytes', async () => {
    const { post } = await withKeys();
    const value = Buffer.alloc(60_000, 250).toString('base64');
    const put = {
      encoding: 'base64',
      then: [
        { put: 'bytes', value },
        { put: 'k'.repeat(32), value: '' },
      ],
    };
    expect((await post('/v1/txn', put)).status).toBe(200);
    expect((await post('/v1/txn', { then: [{ get: 'bytes' }] })).body).toMatchObject({
      results: [{ items: [{ key: 'bytes', value, encoding: 'base64' }] }],
    });
    const key = Buffer.from('bytes').toString('base64');
    expect((await post('/v1/txn', { keyEncoding: 'base64', then: [{ get: key }] })).body).toMatchObject({
      results: [{ items: [{ key, keyEncoding: 'base64' }] }],
    });
  });

  it('that only reads adds no entry to the log', async () => {
    const { post, node } = await withKeys('a');
    const before = node.proposals;
    expect((await post('/v1/txn', { then: [{ get: 'a' }, { lease: 3 }] })).status).toBe(200);
    expect((await post('/v1/txn', {})).body).toEqual({ succeeded: true, revision: 1, results: [] });
    expect(node.proposals).toBe(before);
  });

  const many = Array.from({ length: 1_025 }, (_, at) => ({ put: `k${at}`, value: '' }));
  const deep = (depth: number): object => (depth === 0 ? {} : { then: [deep(depth - 1)], else: [] });
  it.each<[string, number, string, RegExp, unknown]>([
    ['an unknown field', 400, 'invalid_request', /thenn/, { thenn: [] }],
    [
      'an unknown action',
      400,
      'invalid_request',
      /body: then: 0: expected one of get, put/,
      { then: [{ putt: 'a' }] },
    ],
    [
      'a missing value',
      400,
      'invalid_request',
      /body: then: 1: value/,
      { then: [{ get: 'a' }, { put: 'a' }] },
    ],
    ['no object', 400, 'invalid_request', /body: then: 0/, { then: [null] }],
    [
      'an action with more than it has',
      400,
      'invalid_request',
      /"append"/,
      { then: [{ append: 'a', get: 'b', value: '' }] },
    ],
    ['a condition of nothing', 400, 'invalid_request', /if: 0: expected one of value/, { if: [{ of: 'a' }] }],
    ['a strange range', 400, 'invalid_request', /expected a key, \{"prefix"\}/, { then: [{ get: 5 }] }],
    [
      'a reversed range',
      400,
      'invalid_request',
      /`from` comes after/,
      { then: [{ get: { from: 'b', to: 'a' } }] },
    ],
    ['an empty key', 400, 'invalid_request', /at least one byte/, { then: [{ put: '', value: '' }] }],
    ['everything deleted', 400, 'invalid_request', /all keys/, { else: [{ then: [{ delete: {} }] }] }],
    ['an empty end', 400, 'invalid_request', /`to` is empty/, { then: [{ delete: { from: 'a', to: '' } }] }],
    [
      'base64 beyond ASCII',
      400,
      'invalid_request',
      /not valid/,
      { encoding: 'base64', then: [{ put: 'a', value: 'ŁŁŁŁ' }] },
    ],
    [
      'bad base64',
      400,
      'invalid_request',
      /value is not valid/,
      { encoding: 'base64', then: [{ put: 'a', value: '*' }] },
    ],
    [
      'a key put twice',
      400,
      'changed_twice',
      /twice/,
      {
        then: [
          { put: 'a', value: '' },
          { put: 'a', value: '' },
        ],
      },
    ],
    ['too much', 413, 'transaction_too_large', /at most 1024/, { then: many }],
    ['too many levels', 413, 'transaction_too_large', /deeper than 8/, deep(9)],
    ['a long key', 414, 'key_too_long', /maximum is 32/, { then: [{ get: 'k'.repeat(33) }] }],
    ['text that is no number', 409, 'not_a_number', /whole number/, { then: [{ increment: 'a' }] }],
    [
      'a lease that is gone',
      404,
      'lease_not_found',
      /lease 9/,
      { then: [{ put: 'b', value: '', lease: 9 }] },
    ],
  ])('with %s is refused', async (_, status, code, message, plan) => {
    const { post, machine } = await withKeys('a');
    const answer = await post('/v1/txn', plan);
    expect(answer).toMatchObject({ status, body: { code, retryable: false } });
    expect(answer.body['error']).toMatch(message);
    expect([machine.revision, machine.keys]).toEqual([1, 1]);
  });
});

describe('leases over HTTP', () => {
  it('can be granted and renewed, and their keys are deleted when they end', async () => {
    const { call, post, get, machine } = await withKeys();
    expect(await post('/v1/leases', { ttlMs: 60_000 })).toMatchObject({
      status: 201,
      body: { lease: 1, ttlMs: 60_000, leftMs: 60_000, revision: 0 },
    });
    expect((await post('/v1/leases', { ttlMs: 5, lease: 1 })).status).toBe(409);
    expect((await call('PUT', '/v1/kv/a?lease=1', { value: 'x' })).body).toEqual({
      succeeded: true,
      revision: 1,
    });
    const raw = { 'content-type': 'application/octet-stream', 'if-none-match': '*' };
    expect((await call('PUT', '/v1/kv/b?lease=1', 'x', raw)).headers.get('etag')).toBe('"2"');
    expect((await call('PUT', '/v1/kv/c?lease=2', { value: 'x' })).body['code']).toBe('lease_not_found');
    expect((await call('PUT', '/v1/kv/c?lease=x', { value: 'x' })).status).toBe(400);
    expect(await get('/v1/kv?prefix=a')).toMatchObject({ items: [{ key: 'a', lease: 1 }] });
    expect(await get('/v1/leases')).toMatchObject({ leases: [1] });
    expect(await get('/v1/leases/1?keys=true')).toMatchObject({ lease: 1, ttlMs: 60_000, keys: ['a', 'b'] });
    expect((await post('/v1/leases/1/renew', undefined)).body).toMatchObject({ lease: 1, leftMs: 60_000 });
    expect((await call('DELETE', '/v1/leases/1')).body).toEqual({ succeeded: true, revision: 3, deleted: 2 });
    expect(machine.keys).toBe(0);
    for (const [method, path] of [
      ['GET', '/v1/leases/1'],
      ['DELETE', '/v1/leases/1'],
      ['POST', '/v1/leases/1/renew'],
    ] as const)
      expect(await call(method, path)).toMatchObject({ status: 404, body: { code: 'lease_not_found' } });
    expect((await call('GET', '/v1/leases/one')).status).toBe(400);
  });
});

it('the HTTP API increments numbers', async () => {
  const { call, post } = await withKeys('text');
  expect((await post('/v1/kv/n/increment', {})).body).toEqual({ succeeded: true, revision: 2, value: 1 });
  expect((await post('/v1/kv/n/increment', { by: -5 })).body).toMatchObject({ value: -4 });
  expect((await post('/v1/kv/text/increment', {})).body['code']).toBe('not_a_number');
  expect((await call('POST', '/v1/kv/n/increment')).status).toBe(415);
});
