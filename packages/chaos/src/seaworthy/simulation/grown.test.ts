import { expect, it } from 'vitest';

import { choosePlan } from './choose-plan.ts';
import { simulate } from './simulate.ts';

const JOIN = { type: 'join', as: 'voter', invited: false, replaces: null } as const;

it('the first node of a grown cluster forms no second one if it loses its disk while the others are down', async () => {
  const { violation, exercised } = await simulate(
    choosePlan(1, {
      size: 1,
      spares: 2,
      changedBy: 'operators',
      durationMs: 20_000,
      faults: [
        { ...JOIN, node: 2, atMs: 2_000 },
        { ...JOIN, node: 3, atMs: 2_000 },
        { type: 'emptied-disk', nodes: [1], atMs: 12_000, forMs: 100 },
        { type: 'crash', nodes: [2, 3], survival: 1, atMs: 12_001, forMs: 5_000 },
      ],
    }),
  );
  expect({ violation, ...exercised }).toMatchObject({ violation: null, mistakes: 1, refusals: 0 });
});
