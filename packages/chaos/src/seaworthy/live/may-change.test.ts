import { expect, it } from 'vitest';

import { mayChange } from './may-change.ts';

it.each<[string, unknown, boolean]>([
  ['GET /v1/kv/k1.0', '', false],
  ['PUT /v1/kv/colour', '', false],
  ['POST /v1/leader', '', false],
  ['POST /v3/kv/range', '', false],
  ['POST /v1/txn', { then: [{ get: { prefix: 'k' } }, { lease: 7 }, { put: 'colour' }] }, false],
  ['PUT /v1/kv/%6b1.0?lease=7', '', true],
  ['POST /v1/kv/k1.0/append', '', true],
  ['DELETE /v1/kv?prefix=k', '', true],
  ['POST /v3/kv/put', '', true],
  ['POST /v1/txn', { keyEncoding: 'base64', then: [{ put: btoa('k1.0') }] }, true],
  ['POST /v1/txn', { else: [{ then: [{ delete: { from: 'a' } }] }] }, true],
  ['PUT /v1/kv/%zz', '', true],
])('whether %s with %j may change a key that begins with k: %s', (line, json, expected) => {
  const [method = '', url = ''] = line.split(' ');
  expect(mayChange({ method, url, body: Buffer.from(JSON.stringify(json)) }, 'k')).toBe(expected);
});
