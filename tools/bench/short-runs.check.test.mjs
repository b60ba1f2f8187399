import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';

import { BENCHMARKS } from './benchmarks.mjs';
import { SHORT_RUNS } from './short-runs.mjs';

it('every benchmark has a short run', () => {
  expect(Object.keys(SHORT_RUNS).sort()).toEqual(BENCHMARKS.toSorted());
});

it('every former target runs the benchmark of its name', () => {
  const { scripts } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
  const names = Object.keys(scripts).flatMap((target) => /^bench-(.+)/.exec(target)?.[1] ?? []);
  expect(BENCHMARKS).toEqual(expect.arrayContaining(names));
  for (const name of names) expect(scripts[`bench-${name}`]).toBe(`node bench.mjs ${name}`);
});
