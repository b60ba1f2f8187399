import { describe, expect, it } from 'vitest';

import { KIND_NAMES } from './kinds/index.ts';
import { planHostile } from './plan.ts';

const MINUTE_MS = 60_000;

describe('the plan of an overload test', () => {
  it('runs each kind of client separately and then in groups, if there is enough time', () => {
    const { steps } = planHostile(5 * MINUTE_MS, 1);
    expect(steps.slice(0, -3)).toEqual(KIND_NAMES.map((kind) => [kind]));
    expect(steps.slice(-3).map(({ length }) => length)).toEqual([4, 4, 4]);
  });

  it('runs all kinds of clients in groups if time is short', () => {
    const { steps } = planHostile(MINUTE_MS / 2, 1);
    expect(steps.flat().sort()).toEqual([...KIND_NAMES].sort());
    expect(steps.length).toBeLessThan(10);
  });

  it.each([20_000, 40_000, 5 * MINUTE_MS])(
    'leaves time for the final checks within a limit of %i ms',
    (limitMs) => {
      const { aloneMs, stepsEndMs } = planHostile(limitMs, 1);
      expect(aloneMs).toBeLessThan(stepsEndMs / 3);
      expect(stepsEndMs).toBeLessThan(limitMs);
    },
  );

  it('depends on the seed alone', () => {
    expect(planHostile(40_000, 7)).toEqual(planHostile(40_000, 7));
    expect(planHostile(40_000, 7)).not.toEqual(planHostile(40_000, 8));
  });

  it('includes only the requested kinds of clients', () => {
    expect(planHostile(MINUTE_MS, 1, ['sessions']).steps).toEqual([['sessions']]);
  });
});
