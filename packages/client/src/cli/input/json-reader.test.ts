import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { JsonReader } from './json-reader.ts';

it('JsonReader reads the same values as JSON.parse', async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 3, stringUnit: 'grapheme' }), fc.nat(2), (value, spaces) => {
      const json = JSON.stringify(value, null, spaces);
      const reader = new JsonReader(Buffer.from(json), { exactNumbers: true });
      expect([reader.read(), reader.hasMore()]).toEqual([JSON.parse(json), false]);
    }),
  );
});
