import { expect, it } from 'vitest';

import { BENCHMARKS } from './benchmarks.mjs';
import { SHORT_RUNS } from './short-runs.mjs';

it('every benchmark has a short run', () => {
  expect(Object.keys(SHORT_RUNS).sort()).toEqual(BENCHMARKS.toSorted());
});
