import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { pacedTrim, trimMalloc } from './malloc-trim.ts';

const MIB = 1_048_576;
const hasGlibc = 'glibcVersionRuntime' in (process.report.getReport() as { header: object }).header;

it('the heap is trimmed once a second, or as seldom as every ten seconds if trimming is slow', () => {
  const trimsInAMinute = (trimMs: number): number => {
    const clock = new VirtualClock();
    let trims = 0;
    const trim = pacedTrim(clock, () => {
      trims++;
      clock.advance(trimMs);
    });
    for (; clock.monotonicNow() < 60_000; clock.advance(20)) trim();
    return trims;
  };
  expect([0, 100, 10_000].map(trimsInAMinute)).toEqual([60, 12, 3]);
});

it.runIf(hasGlibc)('trimming returns the free memory between live buffers, and prints no warning', () => {
  const warnings = vi.spyOn(process, 'emitWarning');
  const buffers = Array.from({ length: 2_048 }, () => Buffer.allocUnsafeSlow(65_536).fill(1));
  // A transfer frees a buffer's memory without a garbage collection.
  for (const [at, { buffer }] of buffers.entries()) if (at % 16 !== 15) buffer.transfer(0);
  const before = process.memoryUsage.rss();
  trimMalloc();
  expect(before - process.memoryUsage.rss()).toBeGreaterThan(64 * MIB);
  expect(buffers.filter(({ length }) => length > 0)).toHaveLength(128);
  expect(warnings).not.toHaveBeenCalled();
  expect(process.emitWarning).toBe(warnings);
  warnings.mockRestore();
});
