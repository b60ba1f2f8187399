import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import { ACCESS_BUGS } from './access.ts';
import { plantBugs } from './plant-bugs.ts';

const PACKAGES = fileURLToPath(new URL('../../../../packages', import.meta.url));

/** `nx run chaos:bugs` tries all. */
const CAUGHT_BY = { 'renewal-unchecked': 'rights-kept', 'lease-takes-one-key-more': 'answer-exact' };

it('each property of the access control model catches a planted bug, and raises no alarm without that bug', async () => {
  const bugs = ACCESS_BUGS.filter(({ id }) => id in CAUGHT_BY);
  const outcomes = await plantBugs(PACKAGES, bugs, () => undefined);
  expect(
    Object.fromEntries(outcomes.map(({ bug, caught, error }) => [bug.id, error ?? caught?.property])),
  ).toEqual(CAUGHT_BY);
  for (const { bug, falseAlarm } of outcomes) expect(falseAlarm, bug.id).toBeNull();
});
