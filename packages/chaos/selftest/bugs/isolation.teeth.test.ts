import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import { ISOLATION_BUGS } from './isolation.ts';
import { plantBugs } from './plant-bugs.ts';

const PACKAGES = fileURLToPath(new URL('../../..', import.meta.url)).replace(/[\\/]$/, '');

// The simulator checks isolation last, so the checks by revision have passed each of these runs.
it('the check of isolation catches bugs that the checks by revision miss, and prints the edges', async () => {
  const outcomes = await plantBugs(PACKAGES, ISOLATION_BUGS, () => undefined);
  expect(outcomes).toHaveLength(ISOLATION_BUGS.length);
  for (const { bug, caught, falseAlarm, error } of outcomes) {
    expect(error, bug.id).toBeNull();
    expect(caught?.property, bug.id).toBe('strict-serializable');
    expect(caught?.message, bug.id).toMatch(/^T\d+ ok \[\[/m);
    expect(falseAlarm, bug.id).toBeNull();
  }
  expect(outcomes.map(({ caught }) => caught?.message).join('\n')).toMatch(/^rw: .*T\d+/m);
});
