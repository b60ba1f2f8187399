import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { count } from './format.ts';

it('count formats numbers as Intl.NumberFormat does', async () => {
  const { format } = new Intl.NumberFormat('en-US');
  const thousandths = fc.integer({ min: -1e12, max: 1e12 }).map((number) => number / 1_000);
  await fc.assert(
    fc.property(fc.oneof(fc.maxSafeInteger(), thousandths), (number) => {
      expect(count(number)).toBe(format(number));
    }),
    { numRuns: 2_000 },
  );
});
