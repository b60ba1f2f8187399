import { expect, it } from 'vitest';

import { VirtualClock } from './virtual-clock.ts';

it('a delay that is lost in rounding still moves virtual time', () => {
  const clock = new VirtualClock();
  clock.advance(10_000);
  let firedAt = 0;
  clock.schedule(1e-13, () => (firedAt = clock.monotonicNow()));
  clock.advance(1);
  expect(firedAt).toBeGreaterThan(10_000);
});
