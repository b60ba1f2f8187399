import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { hrefOf, parseRoute } from './route.ts';

it('any key survives a round trip through the URL', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.string(), fc.string({ unit: 'binary' })), (key) => {
      const { hash } = new URL(hrefOf('keys', { key, prefix: undefined }), 'http://localhost/kv/');
      expect(parseRoute(hash)).toEqual({ path: 'keys', params: { key } });
    }),
  );
});

it("a route's URL leaves slashes unescaped, and a malformed URL can still be parsed", () => {
  expect(hrefOf('keys', { key: 'app/%2F' })).toBe('#/keys?key=app/%252F');
  expect(parseRoute('')).toEqual({ path: '', params: {} });
  expect(parseRoute('#/keys?key=%E0%')).toMatchObject({ path: 'keys' });
});
