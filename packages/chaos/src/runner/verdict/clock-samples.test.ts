import { expect, it } from 'vitest';

import { addClockSample } from './clock-samples.ts';
import type { ClockSample } from './results.ts';

it('addClockSample keeps only a few samples of a long run, but keeps every jump', () => {
  const samples: ClockSample[] = [];
  for (let time = 0; time < 2000; time++) {
    const wallOffsetMs = time === 300 ? 5000 : time % 3;
    addClockSample(samples, { node: 'n1', time, wallOffsetMs, monotonicOffsetMs: 0 }, 100);
  }
  expect(samples.length).toBeLessThanOrEqual(100);
  expect(samples.map(({ time }) => time)).toEqual(expect.arrayContaining([0, 299, 300, 301, 1999]));
});
