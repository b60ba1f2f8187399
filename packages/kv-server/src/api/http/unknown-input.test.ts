import { expect, it } from 'vitest';

import { setUp } from '../../testing/http-api.ts';

const VALUE = { value: 'x' };

it.each([
  ['PUT', '/v1/kv/a?ifAbsent=true', VALUE, /"ifAbsent".*If-None-Match: \*/],
  ['PUT', '/v1/kv/a/b?ttl=5', VALUE, /"ttl".*\/v1\/leases/],
  ['PUT', '/v1/kv/a?constructor', VALUE, /"constructor".*takes only lease/],
  ['PUT', '/v1/kv/a?__proto__=1', VALUE, /"__proto__"/],
  ['PUT', `/v1/kv/a?${'n'.repeat(500)}`, VALUE, /"n{40}";/],
  ['PUT', '/v1/kv/a', { ...VALUE, ttl: 5 }, /ttl/],
  ['DELETE', '/v1/kv/a?if_revision=1', undefined, /"if_revision".*If-Match/],
  ['DELETE', '/v1/kv/a?recurse', undefined, /"recurse".*\/v1\/kv\?prefix=/],
  ['DELETE', '/v1/kv/a', { modRevision: 9 }, /body: this route takes none/],
  ['DELETE', '/v1/kv?prefix=a&prefix=b', undefined, /prefix is given 2 times/],
  ['POST', '/v1/kv/a/increment?by=5', {}, /"by".*JSON body/],
  ['POST', '/v1/txn?ifAbsent', { then: [{ delete: 'a' }] }, /"ifAbsent".*takes none/],
  ['POST', '/v1/txn', { then: [{ put: 'a', value: 'x', ttl: 5 }] }, /ttl/],
  ['POST', '/v1/sessions', { ttlMs: 5 }, /body: this route takes none/],
  ['GET', '/livez?verbose&x', undefined, /"x".*takes only verbose, exclude/],
  ['GET', '/v1/status?hash=yes', undefined, /hash/],
])('%s %s with the body %j is refused, and changes nothing', async (method, path, sent, message) => {
  const { call, upgraded } = setUp();
  await upgraded();
  await call('PUT', '/v1/kv/a', { value: '1' });
  const before = await call('GET', '/v1/kv/a');
  const length = sent === undefined ? {} : { 'content-length': String(JSON.stringify(sent).length) };
  const { status, body } = await call(method, path, sent, length);
  expect([status, body['code']]).toEqual([400, 'invalid_request']);
  expect(body['error']).toMatch(message);
  expect((await call('GET', '/v1/kv/a')).body).toEqual(before.body);
});

it.each([
  ['DELETE', '/v1/kv?prefix=a', undefined, { 'if-match': '"99"' }],
  ['DELETE', '/v1/kv?prefix=a', undefined, { 'if-unmodified-since': 'Sat, 29 Oct 1994 19:43:31 GMT' }],
  ['POST', '/v1/txn', { then: [{ put: 'a', value: 'x' }] }, { 'if-none-match': '*' }],
])('%s %s with the body %j refuses the condition %j', async (method, path, sent, headers) => {
  const { call, upgraded } = setUp();
  await upgraded();
  await call('PUT', '/v1/kv/a', { value: '1' });
  expect((await call(method, path, sent, headers)).body['code']).toBe('unsupported_condition');
  expect((await call('GET', '/v1/kv/a')).body['value']).toBe('1');
});

it('a health check may exclude several checks', async () => {
  expect((await setUp().call('GET', '/readyz?exclude=a&exclude=b')).status).toBe(200);
});

it.each(['{}', '{ }\n', 'null'])('a route without a body accepts %j', async (body) => {
  const answer = await setUp().call('DELETE', '/v1/kv/a', body, { 'transfer-encoding': 'chunked' });
  expect(answer.status).toBe(200);
});
