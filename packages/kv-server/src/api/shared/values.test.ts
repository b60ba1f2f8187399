import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { fromLongBase64, toBytes } from './values.ts';

const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

it('the decoder accepts only valid base64, in both short and long text', async () => {
  const almost = fc
    .tuple(
      fc.uint8Array({ maxLength: 12 }),
      fc.nat(16),
      fc.constantFrom('', '', '=', '-', '_', ' ', 'A', 'ü'),
    )
    .map(([bytes, at, more]) => {
      const text = Buffer.from(bytes).toString('base64');
      return text.slice(0, at) + more + text.slice(at);
    });
  const read = (text: string): Uint8Array | null => {
    try {
      return toBytes('value', text, 'base64');
    } catch {
      return null;
    }
  };
  await fc.assert(
    fc.property(almost, fc.constantFrom(0, 16_384, 16_385), async (text, groups) => {
      const expected = BASE64.test(text) ? Buffer.from(text, 'base64') : null;
      expect(read(text)).toEqual(expected);
      const long = 'QUJD'.repeat(groups) + text;
      const bytes = await fromLongBase64('value', Buffer.from(long), () => Promise.resolve()).catch(
        () => null,
      );
      expect(bytes && Buffer.compare(bytes, Buffer.from(long, 'base64'))).toEqual(expected && 0);
    }),
    { numRuns: 500 },
  );
});
