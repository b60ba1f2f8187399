import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import type { Plan } from '../../../../packages/chaos/src/seaworthy/simulation/plan.ts';
import { plantBugs } from './plant-bugs.ts';
import { SLOW_CLIENT_BUGS } from './slow-clients.ts';

const PACKAGES = fileURLToPath(new URL('../../../../packages', import.meta.url));

/** A short run on one node; `nx run chaos:bugs` searches with generated plans. */
const QUICK: Partial<Plan> = {
  size: 1,
  durationMs: 15_000,
  faults: [],
  slowClients: {
    bitsPerSecond: 1_000_000,
    roundTripMs: 300,
    valueBytes: 500_000,
    parallelCalls: 3,
    waiters: 10,
    cuts: [{ atMs: 10_000, forMs: 12_000 }],
  },
};
const CAUGHT_BY = { 'bytes-are-no-progress': 'call-succeeds', 'revocation-given-up': 'no-orphaned-lock' };

it('each property that is checked for slow clients catches a planted bug, and raises no alarm without that bug', async () => {
  const bugs = SLOW_CLIENT_BUGS.filter(({ id }) => id in CAUGHT_BY).map((bug) => ({
    ...bug,
    overrides: QUICK,
  }));
  const outcomes = await plantBugs(PACKAGES, bugs, () => undefined);
  expect(
    Object.fromEntries(outcomes.map(({ bug, caught, error }) => [bug.id, error ?? caught?.property])),
  ).toEqual(CAUGHT_BY);
  for (const { bug, falseAlarm } of outcomes) expect(falseAlarm, bug.id).toBeNull();
});
