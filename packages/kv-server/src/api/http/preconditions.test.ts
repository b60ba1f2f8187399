import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { RAW, setUp } from '../../testing/http-api.ts';

type Headers = Record<string, string>;

/**
 * Pairs of functions of a key's current revision, which is 0 if the key does not exist. The first builds a header
 * value, and the second tells whether that value matches the key.
 */
const LISTS: readonly [(current: number) => string, (current: number, isWeak: boolean) => boolean][] = [
  [() => '*', (current) => current > 0],
  [(current) => `"${current}"`, (current) => current > 0],
  [(current) => `"abc,1" , "${current}",`, (current) => current > 0],
  [(current) => `W/"${current}"`, (current, isWeak) => isWeak && current > 0],
  [(current) => `"${current + 1}", "0", "x"`, () => false],
];
const WRITES = [
  ['PUT', '', { value: 'new' }],
  ['DELETE', '', undefined],
  ['POST', '/append', { value: 'new' }],
  ['POST', '/cas', { expected: 'old', value: 'new' }],
  ['POST', '/increment', { by: 1 }],
] as const;

describe('If-Match and If-None-Match', () => {
  it('allow a write if and only if they hold', async () => {
    const { call, machine, upgraded } = setUp();
    await upgraded();
    const list = fc.option(fc.constantFrom(...LISTS));
    await fc.assert(
      fc.property(
        fc.constantFrom(...WRITES),
        fc.boolean(),
        list,
        list,
        async (write, exists, match, none) => {
          const [method, path, body] = write;
          await call('DELETE', '/v1/kv/a');
          if (exists) await call('PUT', '/v1/kv/a', { value: path === '/increment' ? '5' : 'old' });
          const current = exists ? machine.revision : 0;
          const headers: Headers = {
            ...(match === null ? {} : { 'if-match': match[0](current) }),
            ...(none === null ? {} : { 'if-none-match': none[0](current) }),
          };
          const before = machine.revision;
          const { status } = await call(method, `/v1/kv/a${path}`, body, headers);
          const holds = (match?.[1](current, false) ?? true) && !(none?.[1](current, true) ?? false);
          expect(status).toBe(holds ? 200 : 412);
          const changes = exists || (method !== 'DELETE' && path !== '/cas');
          expect(machine.revision).toBe(before + (holds && changes ? 1 : 0));
        },
      ),
      { numRuns: 150 },
    );
  });

  it('make a read return the value only if it has changed', async () => {
    const { call } = setUp();
    const written = await call('PUT', '/v1/kv/a', 'x', { 'content-type': RAW });
    const etag = written.headers.get('etag') ?? '';
    const read = async (headers: Headers, key = 'a'): Promise<number> =>
      (await call('GET', `/v1/kv/${key}`, undefined, headers)).status;
    expect((await call('GET', '/v1/kv/a')).headers.get('etag')).toBe(etag);
    const unchanged = await call('GET', '/v1/kv/a', undefined, { 'if-none-match': etag, accept: RAW });
    expect([unchanged.status, unchanged.headers.get('etag'), unchanged.body]).toEqual([
      304,
      etag,
      Buffer.alloc(0),
    ]);
    expect(await read({ 'if-none-match': `W/${etag}` })).toBe(304);
    expect(await read({ 'if-match': '"7"' })).toBe(412);
    expect(await read({ 'if-match': etag })).toBe(200);
    await call('POST', '/v1/kv/a/append', { value: 'y' });
    expect(await read({ 'if-none-match': etag })).toBe(200);
    // Preconditions are ignored for a request that would fail anyway (RFC 9110 §13.2.1).
    expect(await read({ 'if-match': '*' }, 'none')).toBe(404);
    expect(await read({ 'if-none-match': '5' })).toBe(400);
  });

  it('are not evaluated again when a write is retried within a session', async () => {
    const { call, upgraded } = setUp();
    await upgraded();
    const { body } = await call('POST', '/v1/sessions');
    const mark = { 'seaworthy-session': String(body['session']), 'seaworthy-sequence': '1' };
    await call('PUT', '/v1/kv/a', { value: '1' });
    const write = () => call('PUT', '/v1/kv/a', { value: '2' }, { ...mark, 'if-match': '"1"' });
    expect((await write()).status).toBe(200);
    expect(await write()).toMatchObject({ status: 200, body: { revision: 2 } });
  });
});
