import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import type { Plan } from '../../../../packages/chaos/src/seaworthy/simulation/plan.ts';
import { ISOLATION_BUGS } from './isolation.ts';
import { plantBugs } from './plant-bugs.ts';

const PACKAGES = fileURLToPath(new URL('../../../../packages', import.meta.url));

/** Short runs with many transactions and a deposed leader; `nx run chaos:bugs` searches with generated plans. */
const QUICK: Partial<Plan> = {
  durationMs: 6_000,
  size: 3,
  spares: 0,
  clients: 1,
  operationsPerSecond: 4,
  leaseDrift: null,
  link: { minDelayMs: 1, maxDelayMs: 3, loss: 0, duplication: 0, reordering: 0 },
  keysLoad: { clients: 3, operationsPerSecond: 20, keys: 3, bulk: 0, compaction: 0 },
  transactionLoad: { model: 'list-append', clients: 8, operationsPerSecond: 150, keys: 3 },
  faults: [
    { type: 'clock-rate', atMs: 2_990, forMs: 2_700, node: 'leader', rate: 0.2 },
    { type: 'partition', atMs: 3_000, forMs: 2_500, isolate: ['leader'], direction: 'both' },
  ],
};

// The simulator checks isolation last, so the checks by revision have passed each of these runs.
it('the isolation check catches bugs that the revision-based checks miss, and prints the dependency edges', async () => {
  const bugs = ISOLATION_BUGS.map((bug) => ({ ...bug, overrides: QUICK }));
  const outcomes = await plantBugs(PACKAGES, bugs, () => undefined);
  expect(outcomes).toHaveLength(ISOLATION_BUGS.length);
  for (const { bug, caught, falseAlarm, error } of outcomes) {
    expect(error, bug.id).toBeNull();
    expect(caught?.property, bug.id).toBe('strict-serializable');
    expect(caught?.message, bug.id).toMatch(/^T\d+ ok \[\[/m);
    expect(falseAlarm, bug.id).toBeNull();
  }
  expect(outcomes.map(({ caught }) => caught?.message).join('\n')).toMatch(/^rw: .*T\d+/m);
});
