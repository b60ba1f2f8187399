import type { NodeEvent } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { Poll } from './poll.ts';

it('a poll runs its check until the check returns false, and runs it again after a wake', () => {
  const clock = new VirtualClock();
  const times: number[] = [];
  const poll = new Poll(clock, 100, () => times.push(clock.monotonicNow()) < 2);
  clock.advance(1_070);
  poll.wake();
  poll.wake();
  clock.advance(1_000);
  poll.stop();
  poll.wake();
  clock.advance(1_000);
  expect(times).toEqual([100, 200, 1_100]);
});

it.each([
  ['role', false, 2],
  ['progress', false, 1],
  ['progress', true, 2],
])(
  'a poll decides whether an event triggers another check (event: %s, progress option: %s, checks: %i)',
  (type, progress, expected) => {
    const clock = new VirtualClock();
    const listeners = new Set<(event: NodeEvent) => void>();
    let checks = 0;
    const poll = new Poll(clock, 100, () => (checks++, false));
    poll.follow(
      { subscribe: (listener) => (listeners.add(listener), () => listeners.delete(listener)) },
      { progress },
    );
    clock.advance(1_000);
    for (const listener of listeners) listener({ type } as NodeEvent);
    clock.advance(1_000);
    poll.stop();
    expect([checks, listeners.size]).toEqual([expected, 0]);
  },
);
