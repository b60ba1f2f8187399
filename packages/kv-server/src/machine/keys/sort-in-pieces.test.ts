import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { sortInPieces } from './sort-in-pieces.ts';

it('sortInPieces sorts correctly, and yields often', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 20_000 }), fc.integer({ min: 1 }), (length, seed) => {
      const items = Float64Array.from({ length }, (_, at) => (at * seed) % 100_003);
      const expected = [...items].sort((a, b) => a - b);
      const work = sortInPieces(items, (a, b) => a - b);
      let pauses = 0;
      let step = work.next();
      for (; step.done !== true; step = work.next()) pauses++;
      expect([...step.value]).toEqual(expected);
      expect(pauses).toBeGreaterThanOrEqual(Math.floor(length / 2_048));
    }),
    { numRuns: 30 },
  );
});
