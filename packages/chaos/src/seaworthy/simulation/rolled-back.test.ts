import { expect, it } from 'vitest';

import { choosePlan } from './choose-plan.ts';
import { simulate } from './simulate.ts';

it('a former leader that restarts from an old copy of its disk is refused by the new leader', async () => {
  const { violation, exercised } = await simulate(
    choosePlan(1, {
      size: 3,
      changedBy: 'operators',
      durationMs: 20_000,
      faults: [{ type: 'old-disk', node: 'leader', copiedMs: 3_000, atMs: 13_000, forMs: 4_000 }],
    }),
  );
  expect({ violation, ...exercised }).toMatchObject({ violation: null, mistakes: 1, refusals: 1 });
});
