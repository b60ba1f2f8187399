import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { RecentRedirects } from './recent-redirects.ts';

it('the server remembers a redirected client for a short time', () => {
  const clock = new VirtualClock();
  const sentAway = new RecentRedirects(clock);
  expect(sentAway.has('a')).toBe(false);
  sentAway.add('a');
  clock.advance(9_000);
  sentAway.add('b');
  expect(['a', 'b'].map((address) => sentAway.has(address))).toEqual([true, true]);
  clock.advance(2_000);
  expect(['a', 'b'].map((address) => sentAway.has(address))).toEqual([false, true]);
});
