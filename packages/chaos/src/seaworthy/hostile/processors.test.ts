import { expect, it } from 'vitest';

import { readProcessors, shareOfOthers } from './processors.ts';

it('shareOfOthers attributes to other programs the CPU time that the run did not use', () => {
  const begin = { atMs: 0, allMs: 1_000, ownMs: 500 };
  expect(shareOfOthers(begin, { atMs: 1_000, allMs: 2_500, ownMs: 1_000 }, 2)).toBe(0.5);
  expect(shareOfOthers(begin, { atMs: 1_000, allMs: 1_500, ownMs: 1_010 }, 2)).toBe(0);
});

it('a CPU sample counts the time of this process and of other programs', async () => {
  const { allMs, ownMs } = await readProcessors([process.pid], 100);
  expect(ownMs).toBeGreaterThan(100);
  expect(allMs).toBeGreaterThan(0);
});
