import { expect, it } from 'vitest';

import { Leases } from './leases.ts';

it('a capture keeps the leases as they were, whatever changes before it is read', () => {
  const leases = new Leases();
  const first = leases.add(1, 10, 0);
  leases.inherit(5);
  const second = leases.add(6, 20, 0.5);
  const captured = leases.capture();
  leases.inherit(9);
  leases.renew(first, 99);
  leases.remove(second);
  expect([...captured]).toEqual([
    { id: 1, ttlMs: 10, alias: null, endsAt: null, isInherited: true },
    { id: 6, ttlMs: 20, alias: null, endsAt: 20.5, isInherited: false },
  ]);
});
