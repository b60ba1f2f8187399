import { RaftError } from '@seaworthy/core';
import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { describe, expect, it } from 'vitest';

import { notLeader } from '../../testing/fake-node.ts';
import { RAW, setUp } from '../../testing/http-api.ts';

describe('the HTTP API for keys', () => {
  it('honours the condition that a key must not exist yet', async () => {
    const { call } = setUp();
    const onlyNew = { 'if-none-match': '*' };
    expect(await call('PUT', '/v1/kv/lock', { value: 'mine' }, onlyNew)).toMatchObject({ status: 200 });
    expect(await call('PUT', '/v1/kv/lock', { value: 'yours' }, onlyNew)).toMatchObject({
      status: 412,
      body: { code: 'precondition_failed', retryable: false, revision: 1 },
    });
    const raw = { ...onlyNew, 'content-type': RAW };
    expect((await call('PUT', '/v1/kv/lock', 'yours', raw)).status).toBe(412);
    expect((await call('PUT', '/v1/kv/b', 'raw', raw)).status).toBe(200);
    const unchanged = { 'if-unmodified-since': 'Fri, 18 Dec 2026 00:00:00 GMT' };
    for (const [method, path] of [
      ['PUT', '/v1/kv/lock'],
      ['DELETE', '/v1/kv/lock'],
      ['POST', '/v1/kv/lock/append'],
      ['POST', '/v1/kv/lock/cas'],
    ] as const)
      expect(
        await call(method, path, method === 'DELETE' ? undefined : { value: 'x' }, unchanged),
      ).toMatchObject({
        status: 501,
        body: { code: 'unsupported_condition' },
      });
    expect((await call('GET', '/v1/kv/lock')).body).toMatchObject({ value: 'mine', version: 1 });
    expect((await call('GET', '/v1/kv/b')).body).toMatchObject({ value: 'raw' });
  });

  it('refuses a compressed or partial body', async () => {
    const { call } = setUp();
    const raw = { 'content-type': RAW };
    expect(await call('PUT', '/v1/kv/a', 'x', { ...raw, 'content-encoding': 'gzip' })).toMatchObject({
      status: 415,
      body: { error: expect.stringMatching(/gzip/) as string },
    });
    expect((await call('PUT', '/v1/kv/a', 'x', { ...raw, 'content-encoding': 'Identity' })).status).toBe(200);
    expect((await call('PUT', '/v1/kv/a', 'x', { ...raw, 'content-range': 'bytes 0-0/9' })).status).toBe(400);
  });

  it('supports put, get, append, compare-and-set and delete', async () => {
    const { call } = setUp();
    expect(await call('PUT', '/v1/kv/a', { value: 'x' })).toMatchObject({
      status: 200,
      body: { succeeded: true, revision: 1 },
    });
    expect((await call('POST', '/v1/kv/a/append', { value: 'y' })).body).toEqual({
      succeeded: true,
      revision: 2,
    });
    expect((await call('GET', '/v1/kv/a')).body).toEqual({
      value: 'xy',
      encoding: 'utf8',
      createRevision: 1,
      modRevision: 2,
      version: 2,
      revision: 2,
    });
    expect((await call('POST', '/v1/kv/a/cas', { expected: 'xy', value: 'z' })).body).toEqual({
      succeeded: true,
      revision: 3,
    });
    expect(await call('POST', '/v1/kv/a/cas', { expected: 'xy', value: 'z' })).toMatchObject({
      status: 200,
      body: { succeeded: false, revision: 3, current: { value: 'z', version: 3 } },
    });
    expect((await call('POST', '/v1/kv/b/cas', { expected: 'x', value: 'z' })).body).toEqual({
      succeeded: false,
      revision: 3,
      current: null,
    });
    expect((await call('POST', '/v1/kv/b/cas', { expected: null, value: 'z' })).body['succeeded']).toBe(true);
    expect((await call('DELETE', '/v1/kv/a')).body).toEqual({ succeeded: true, revision: 5 });
    expect((await call('DELETE', '/v1/kv/a')).body).toEqual({ succeeded: false, revision: 5 });
    expect(await call('GET', '/v1/kv/a?consistency=serializable')).toMatchObject({
      status: 404,
      body: { code: 'key_not_found', retryable: false, revision: 5, error: 'key not found: "a"' },
    });
  });

  it('accepts and returns raw bytes', async () => {
    const { call } = setUp();
    const value = Uint8Array.of(0, 255, 10);
    await call('PUT', '/v1/kv/%FF%2Fk', value, { 'content-type': RAW });
    const raw = await call('GET', '/v1/kv/%ff%2fk', undefined, { accept: RAW });
    expect(raw.body).toEqual(Buffer.from(value));
    expect(raw.headers.get('content-type')).toBe(RAW);
    expect(raw.headers.get('seaworthy-mod-revision')).toBe('1');
    expect((await call('GET', '/v1/kv/%FF%2Fk')).body).toMatchObject({ value: 'AP8K', encoding: 'base64' });
    await call('PUT', '/v1/kv/b', { value: 'AP8K', encoding: 'base64' });
    expect((await call('GET', '/v1/kv/b', undefined, { accept: RAW })).body).toEqual(Buffer.from(value));
    await call('PUT', '/v1/kv/t', { value: 'ü' });
    expect((await call('GET', '/v1/kv/t?encoding=base64')).body).toMatchObject({
      value: 'w7w=',
      encoding: 'base64',
    });
    // A missing key is reported in JSON even if the client accepts raw bytes.
    expect((await call('GET', '/v1/kv/none', undefined, { accept: RAW })).body).toMatchObject({
      code: 'key_not_found',
    });
  });

  it('reads and writes long text values the same way as short ones', async () => {
    const { call } = setUp({ keyBytes: 32, valueBytes: 1_000_000, frameBytes: 4_000_000, inFlight: 8 });
    const value = 'a "quoted" line \\ with ü and 😀\n'.repeat(4000);
    expect((await call('PUT', '/v1/kv/a', { value })).body['revision']).toBe(1);
    expect((await call('GET', '/v1/kv/a')).body).toMatchObject({ value, encoding: 'utf8', modRevision: 1 });
    const base64 = Buffer.from(value).toString('base64');
    expect((await call('PUT', '/v1/kv/b', { value: base64, encoding: 'base64' })).status).toBe(200);
    expect((await call('GET', '/v1/kv/b')).body['value']).toBe(value);
    expect((await call('GET', '/v1/kv/b?encoding=base64')).body['value']).toBe(base64);
    expect((await call('POST', '/v1/kv/a/cas', { expected: `${value}x`, value: 'new' })).body).toMatchObject({
      succeeded: false,
      current: { value, version: 1 },
    });
    expect((await call('POST', '/v1/kv/a/cas', { expected: value, value: 'new' })).body['succeeded']).toBe(
      true,
    );
    const wrong = await call('PUT', '/v1/kv/a', { value, encoding: 'rot13' });
    expect(wrong).toMatchObject({
      status: 400,
      body: { error: expect.stringMatching(/^body: encoding: /) as string },
    });
    expect((await call('PUT', '/v1/kv/a', { value, encoding: 'base64' })).status).toBe(400);
  });

  it('quotes only a short part of a refused request in its error', async () => {
    const { call } = setUp();
    const body = Object.fromEntries(Array.from({ length: 60 }, (_, number) => [`n${number}`, '']));
    for (const answer of [await call('GET', `/${'x'.repeat(20_000)}`), await call('PUT', '/v1/kv/a', body)])
      expect((answer.body['error'] as string).length).toBeLessThan(600);
  });

  it('distinguishes keys that differ only in their percent-encoding', async () => {
    const { call } = setUp();
    await call('PUT', '/v1/kv/a%252Fb', { value: 'percent' });
    await call('PUT', '/v1/kv/a%2Fb', { value: 'slash' });
    expect((await call('GET', '/v1/kv/a%252Fb')).body['value']).toBe('percent');
    expect((await call('GET', '/v1/kv/a%2Fb')).body['value']).toBe('slash');
  });

  it('applies a repeated write only once within a session', async () => {
    const { call } = setUp();
    const opened = await call('POST', '/v1/sessions');
    expect(opened.status).toBe(201);
    const session = String(opened.body['session']);
    const mark = { 'seaworthy-session': session, 'seaworthy-sequence': '1' };
    const first = await call('POST', '/v1/kv/a/append', { value: 'x' }, mark);
    expect((await call('POST', '/v1/kv/a/append', { value: 'x' }, mark)).body).toEqual(first.body);
    expect((await call('GET', '/v1/kv/a')).body['value']).toBe('x');
    const next = { ...mark, 'seaworthy-sequence': '2', 'seaworthy-floor': '2' };
    await call('POST', '/v1/kv/a/append', { value: 'y' }, next);
    expect(await call('POST', '/v1/kv/a/append', { value: 'x' }, mark)).toMatchObject({
      status: 410,
      body: { code: 'session_expired' },
    });
    expect((await call('DELETE', `/v1/sessions/${session}`)).body['succeeded']).toBe(true);
    expect(
      (await call('PUT', '/v1/kv/a', { value: 'z' }, { ...mark, 'seaworthy-sequence': '3' })).status,
    ).toBe(410);
  });
});

describe('an invalid HTTP request', () => {
  it.each<[string, number, string, RegExp, [string, string, unknown?, Record<string, string>?]]>([
    ['invalid JSON', 400, 'invalid_request', /not valid JSON/, ['PUT', '/v1/kv/a', '{"value":']],
    ['JSON that is not an object', 400, 'invalid_request', /body/, ['PUT', '/v1/kv/a', '7']],
    ['a missing value', 400, 'invalid_request', /body: value/, ['PUT', '/v1/kv/a', {}]],
    ['an unknown field', 400, 'invalid_request', /valeu/, ['PUT', '/v1/kv/a', { value: 'x', valeu: 'y' }]],
    ['a cas without expected', 400, 'invalid_request', /expected/, ['POST', '/v1/kv/a/cas', { value: 'x' }]],
    ['bad base64', 400, 'invalid_request', /base64/, ['PUT', '/v1/kv/a', { value: '*', encoding: 'base64' }]],
    ['half a surrogate', 400, 'invalid_request', /surrogate/, ['PUT', '/v1/kv/a', '{"value":"\\ud800"}']],
    ['bad percent-encoding', 400, 'invalid_request', /hexadecimal/, ['PUT', '/v1/kv/%zz', { value: 'x' }]],
    ['an unknown consistency', 400, 'invalid_request', /consistency/, ['GET', '/v1/kv/a?consistency=maybe']],
    ['an unknown query parameter', 400, 'invalid_request', /x/, ['GET', '/v1/kv/a?x=1']],
    ['a key that is too long', 414, 'key_too_long', /maximum is 32/, ['GET', `/v1/kv/${'k'.repeat(33)}`]],
    [
      'a value that is too large',
      413,
      'value_too_large',
      /maximum is 64/,
      ['PUT', '/v1/kv/a', { value: 'v'.repeat(65) }],
    ],
    [
      'a body that is too large',
      413,
      'frame_too_large',
      /larger than 512/,
      ['PUT', '/v1/kv/a', { value: 'v'.repeat(600) }],
    ],
    [
      'a form',
      415,
      'unsupported_media_type',
      /octet-stream/,
      ['PUT', '/v1/kv/a', 'x', { 'content-type': 'text/plain' }],
    ],
    ['an unknown path', 404, 'not_found', /\/v2 not found/, ['GET', '/v2']],
    ['another method', 405, 'method_not_allowed', /DELETE, GET, HEAD, PUT/, ['PATCH', '/v1/kv/a']],
    [
      'half a session',
      400,
      'invalid_request',
      /required together/,
      ['DELETE', '/v1/kv/a', undefined, { 'seaworthy-session': '1' }],
    ],
    [
      'a session that is no number',
      400,
      'invalid_request',
      /whole number/,
      ['DELETE', '/v1/kv/a', undefined, { 'seaworthy-session': 'x' }],
    ],
    ['closing no session', 400, 'invalid_request', /expected a session number/, ['DELETE', '/v1/sessions/x']],
  ])('is refused: %s', async (_name, status, code, message, [method, path, body, headers]) => {
    const { call, machine } = setUp();
    const answer = await call(method, path, body, headers);
    expect(answer).toMatchObject({ status, body: { code, retryable: false } });
    expect(answer.body['error']).toMatch(message);
    expect(machine.revision).toBe(0);
  });

  it('is refused as soon as its body grows too large, whatever length it declares', async () => {
    const { app } = setUp();
    let pulled = 0;
    const body = new ReadableStream<Uint8Array>({
      pull(controller) {
        pulled++;
        controller.enqueue(new Uint8Array(100));
      },
    });
    const response = await app.request('/v1/kv/a', {
      method: 'PUT',
      headers: { 'content-type': RAW },
      body,
      duplex: 'half',
    });
    expect(response.status).toBe(413);
    expect(pulled).toBeLessThan(10);
  });
});

describe('the HTTP API, when Raft refuses a request,', () => {
  it('redirects clients to the leader only on request, and keeps their query', async () => {
    const { call, node } = setUp();
    node.raiseLevel();
    node.error = notLeader('n2');
    expect(await call('GET', '/v1/kv/a')).toMatchObject({
      status: 503,
      body: { retryable: true, leader: 'n2' },
    });
    const answer = await call('GET', '/v1/kv/a%2Fb?encoding=base64', undefined, {
      'seaworthy-pass-on': 'false',
    });
    expect(answer).toMatchObject({
      status: 307,
      body: { code: 'not_leader', retryable: true, leader: 'n2', leaderUrl: 'http://two:7400' },
    });
    expect(answer.headers.get('location')).toBe('http://two:7400/v1/kv/a%2Fb?encoding=base64');
  });

  it('tells clients to retry while no leader is known', async () => {
    const { call, node } = setUp();
    node.raiseLevel();
    node.error = notLeader(null);
    const answer = await call('PUT', '/v1/kv/a', { value: 'x' });
    expect(answer).toMatchObject({ status: 503, body: { code: 'not_leader', leader: null } });
    expect(answer.headers.get('retry-after')).toBe('1');
  });

  it.each([
    ['busy', 503, true],
    ['stopped', 503, true],
    ['outcome_unknown', 504, false],
    ['corrupt_state', 500, false],
  ] as const)('answers the error %s with status %i', async (code, status, retryable) => {
    const { call, node } = setUp();
    node.raiseLevel();
    node.error = new RaftError(code, 'why');
    expect(await call('PUT', '/v1/kv/a', { value: 'x' })).toMatchObject({
      status,
      body: { error: 'why', retryable },
    });
  });
});

describe('the HTTP API for operators', () => {
  it('answers health probes with the results of its checks', async () => {
    const { call, checks } = setUp();
    checks.readiness = [
      { name: 'recovered', ok: true, detail: 'yes' },
      { name: 'leader', ok: false, detail: 'none is known' },
    ];
    expect(await call('GET', '/livez')).toMatchObject({ status: 200, body: { ready: true } });
    expect(await call('GET', '/readyz')).toMatchObject({
      status: 503,
      body: { error: 'leader: none is known', code: 'not_ready', ready: false },
    });
    expect((await call('GET', '/readyz?verbose')).body['checks']).toHaveLength(2);
    expect((await call('GET', '/v1/status')).status).toBe(503);
  });

  it('hides internal errors from the client, and reports them to onInternal', async () => {
    const { call, internal, operations } = setUp();
    operations.metrics = () => Promise.reject(new Error('secret'));
    expect(await call('GET', '/metrics')).toMatchObject({ status: 500, body: { code: 'internal' } });
    expect(internal).toMatchObject([{ message: 'secret' }]);
  });

  it('serves its OpenAPI description', async () => {
    const { body } = await setUp().call('GET', '/openapi.json');
    expect(Object.keys(body['paths'] as object).sort()).toEqual([
      '/livez',
      '/metrics',
      '/openapi.json',
      '/readyz',
      '/v1/compact',
      '/v1/kv',
      '/v1/kv/{key}',
      '/v1/kv/{key}/append',
      '/v1/kv/{key}/cas',
      '/v1/kv/{key}/increment',
      '/v1/leases',
      '/v1/leases/{lease}',
      '/v1/leases/{lease}/renew',
      '/v1/sessions',
      '/v1/sessions/{session}',
      '/v1/status',
      '/v1/txn',
      '/v1/watch',
    ]);
    const { put } = (body['paths'] as Record<string, { put: { responses: object } }>)['/v1/kv/{key}'] ?? {};
    const statuses = [
      '200',
      '307',
      '400',
      '403',
      '404',
      '409',
      '410',
      '412',
      '413',
      '414',
      '415',
      '500',
      '501',
      '503',
    ];
    expect(Object.keys(put?.responses ?? {})).toEqual([...statuses, '504', '507', 'default']);
    expect(body).toMatchObject({
      openapi: '3.1.0',
      components: { schemas: { Error: { type: 'object' }, GetAnswer: {} } },
    });
  });

  it('has a default frame limit that is large enough for a key and two values', () => {
    expect(DEFAULT_LIMITS.frameBytes).toBeGreaterThan(
      2 * DEFAULT_LIMITS.valueBytes + DEFAULT_LIMITS.keyBytes,
    );
  });
});
