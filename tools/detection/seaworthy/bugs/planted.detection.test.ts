import { fileURLToPath } from 'node:url';

import { describe, expect, it } from 'vitest';

import { PLANTED_BUGS } from './catalog.ts';
import { plantBugs } from './plant-bugs.ts';

const PACKAGES = fileURLToPath(new URL('../../../../packages', import.meta.url));

/** Each is caught within a few runs; `nx run chaos:bugs` tries all. */
const QUICK = [
  'acknowledges-before-durable',
  'leader-counts-itself-early',
  'commits-earlier-terms',
  'quorum-of-half',
  'learners-decide',
  'snapshot-boundary-off-by-one',
];

describe('the simulator', () => {
  it('catches planted bugs that other systems have had, and raises no alarm on the same seeds without those bugs', async () => {
    const bugs = PLANTED_BUGS.filter(({ id }) => QUICK.includes(id));
    const outcomes = await plantBugs(PACKAGES, bugs, () => undefined);
    expect(outcomes).toHaveLength(QUICK.length);
    for (const { bug, caught, falseAlarm, error } of outcomes) {
      expect(error, bug.id).toBeNull();
      expect(caught, bug.id).not.toBeNull();
      expect(falseAlarm, bug.id).toBeNull();
    }
  });
});
