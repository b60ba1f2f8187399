import { describe, expect, it } from 'vitest';

import { setUp } from '../../testing/http-api.ts';

const VALUE = { value: 'x' };

describe('an unknown query parameter', () => {
  it.each([
    ['PUT', '/v1/kv/a?ifAbsent=true', VALUE, /'ifAbsent'.*If-None-Match: \*/],
    ['PUT', '/v1/kv/a/b?ttl=5&if_revision=1', VALUE, /'ttl'.*\/v1\/leases.*'if_revision'.*If-Match/],
    ['PUT', '/v1/kv/a?constructor', VALUE, /'constructor'.*takes only lease/],
    ['DELETE', '/v1/kv/a?recurse', undefined, /'recurse'.*\/v1\/kv\?prefix=/],
    ['POST', '/v1/kv/a/increment?by=5', {}, /'by'.*JSON body/],
    ['POST', '/v1/txn?ifAbsent', { then: [{ get: 'a' }] }, /'ifAbsent'.*takes none/],
  ])('is named in a warning in the response to %s %s', async (method, path, sent, warning) => {
    const { call, upgraded } = setUp();
    await upgraded();
    const { status, body, headers } = await call(method, path, sent);
    expect(status).toBe(200);
    expect(body).toHaveProperty('revision');
    expect(body['warning']).toMatch(warning);
    expect(headers.get('seaworthy-warning')).toBe(body['warning']);
  });

  it('does not change the response body of a GET', async () => {
    const { call } = setUp();
    const [known, unknown] = [await call('GET', '/livez?verbose'), await call('GET', '/livez?verbose&x')];
    expect(known.headers.has('seaworthy-warning')).toBe(false);
    expect(unknown.headers.get('seaworthy-warning')).toContain("'x'");
    expect(unknown.body).toEqual(known.body);
  });

  it('is quoted as short, printable ASCII', async () => {
    const many = Array.from({ length: 20 }, (_, index) => `${'%F0%9F%98%80'.repeat(50)}${index}`).join('&');
    const { headers } = await setUp().call('PUT', `/v1/kv/a?a%0D%0Ab&%FF&${many}`, VALUE);
    expect(headers.get('seaworthy-warning')).toMatch(/^[ -~]{1,1000}$/);
    expect(headers.get('seaworthy-warning')).toMatch(/'a%0D%0Ab'.*17 more/);
  });
});
