import { Buffer } from 'node:buffer';

import { expect, it } from 'vitest';

import { keptBytes, owned } from './owned-bytes.ts';

it.each([0, 1, 64, 65, 3_000, 30_000])(
  'owned() copies a view of %i bytes out of a much larger buffer',
  (length) => {
    for (const memory of [new Uint8Array(65_536), Buffer.alloc(65_536)]) {
      const view = memory.fill(7).subarray(100, 100 + length);
      const copy = owned(view);
      expect(copy).toStrictEqual(view);
      expect(copy.buffer.byteLength).toBe(length);
      expect(keptBytes(view) - keptBytes(copy)).toBe(memory.length - length);
    }
  },
);

it('owned() does not copy a view that fills most of its buffer', () => {
  const view = new Uint8Array(1_000).subarray(100);
  expect(owned(view)).toBe(view);
});
