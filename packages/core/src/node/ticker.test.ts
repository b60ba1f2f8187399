import { expect, it } from 'vitest';

import { VirtualClock } from '../testing/virtual-clock.ts';
import { Ticker } from './ticker.ts';

class StallingClock extends VirtualClock {
  stalledMs = 0;

  override monotonicNow(): number {
    return super.monotonicNow() + this.stalledMs;
  }
}

it('the ticker does not count a stall towards the election timeout if an input follows the stall', () => {
  const clock = new StallingClock();
  let [idleTicks, taken] = [0, 0];
  const ticker = new Ticker(clock, 20, {
    role: () => 'follower',
    idleTicks: () => idleTicks,
    tick: (count) => (taken += count),
  });
  ticker.start();
  clock.stalledMs = 200;
  ticker.beforeInput();
  idleTicks = 9;
  ticker.afterInput();
  clock.advance(20);
  expect(taken).toBe(1);
});

it('the ticker of a leader makes up at most one heartbeat interval after a stall between two inputs', () => {
  const clock = new StallingClock();
  let taken = 0;
  const ticker = new Ticker(clock, 20, {
    role: () => 'leader',
    idleTicks: () => 4,
    tick: (count) => (taken += count),
  });
  ticker.start();
  for (let input = 0; input < 5; input++) {
    clock.stalledMs += 120;
    ticker.beforeInput();
    ticker.afterInput();
  }
  expect(taken).toBe(5);
});
