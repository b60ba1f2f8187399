import { transformSync } from 'esbuild';
import { runInNewContext } from 'node:vm';
import { describe, expect, it } from 'vitest';

import { findMutants } from '../mutants/find-mutants.ts';
import { findMarks } from './find-marks.ts';
import * as probes from './probes.ts';
import { Reach, type SeedReach } from './reach.ts';
import { listRare } from './report.ts';

const SOURCE = {
  package: 'core',
  file: 'core/src/a.ts',
  text: `function clamp(value: number): number {
  if (value < 0) return 0;
  const isLarge = (): boolean => value > 9;
  return isLarge() ? 9 : value;
}
`,
};
const { marks, texts } = findMarks([SOURCE]);
const { code } = transformSync(texts.get(SOURCE.file) ?? '', { loader: 'ts' });

function clamp(value: number): unknown {
  return runInNewContext(`${code}; clamp(${value})`, { ...probes });
}

/** The run of a seed clamps the seed. */
function reachOf(...values: readonly number[]): Reach {
  const seeds = values.map((seed): SeedReach => {
    probes.takeReached();
    clamp(seed);
    return { seed, steps: 1, reached: probes.takeReached() };
  });
  return new Reach(marks, seeds);
}

describe('coverage marks', () => {
  it('leave the results as they are', () => {
    expect([-1, 5, 12].map(clamp)).toEqual([0, 5, 9]);
  });

  it('count the seeds for both sides of a condition', () => {
    expect(listRare(marks, reachOf(1, 2, 3, 12), [SOURCE])).toEqual([
      '0 core/src/a.ts:2 then: if (value < 0) return 0;',
      '1 core/src/a.ts:4 then: return isLarge() ? 9 : value;',
    ]);
  });

  it.each([
    ['left out: if (value < 0)', [-1]],
    ['<= for <', [0]],
    ['>= for >', [9]],
    ['negated: isLarge()', [0, 5, 9]],
  ])('name the seeds in which the mutant "%s" can have an effect', (what, seeds) => {
    const mutant = findMutants(SOURCE).find((each) => each.what.startsWith(what));
    expect(mutant && reachOf(-1, 0, 5, 9).seedsFor(mutant, 10).toSorted()).toEqual(seeds);
  });
});
