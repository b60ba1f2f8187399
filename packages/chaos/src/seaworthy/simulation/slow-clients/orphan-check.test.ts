import { expect, it } from 'vitest';

import { OrphanCheck } from './orphan-check.ts';

it.each([
  ['holds', 'waits', null],
  ['ended', 'waits', 'a has ended, but still has its key'],
  ['holds', 'ended', 'b has ended, but still has its key'],
  ['waits', 'waits', 'a has the lock, but still waits for it'],
] as const)(
  'the orphan check waits for its time bound after an outage before it judges a queue (client states: "%s" and "%s")',
  (a, b, found) => {
    const check = new OrphanCheck(10, { overlap: (fromMs) => fromMs <= 5 });
    check.note('a', a);
    check.note('b', b);
    for (const nowMs of [0, 15]) expect(check.observe(['a', 'b'], nowMs)).toBeNull();
    expect(check.observe(['a', 'b'], 16)).toBe(found && `${found} after 10 ms on a working link`);
  },
);
