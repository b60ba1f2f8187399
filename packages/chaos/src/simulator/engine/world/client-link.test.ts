import { describe, expect, it } from 'vitest';

import { ClientLink, type ClientLinkOptions } from './client-link.ts';
import { Scheduler } from './scheduler.ts';

/** Sends 100 kB on each flow of a 100 kB/s link, and returns the time at which each flow's last byte arrives. */
function arrivals(directions: readonly ('up' | 'down')[], cuts: ClientLinkOptions['cuts'] = []): number[] {
  const scheduler = new Scheduler();
  const link = new ClientLink(scheduler, { bitsPerSecond: 800_000, roundTripMs: 300, cuts });
  const times: number[] = [];
  for (const direction of directions) {
    let left = 100_000;
    link[direction].send(
      {
        deliver: ({ length }) => void ((left -= length) === 0 && times.push(scheduler.nowMs)),
        isReset: () => false,
      },
      Buffer.alloc(left),
    );
  }
  while (scheduler.step(Infinity));
  return times;
}

describe("a client's link", () => {
  it('has its full bandwidth in each direction, and delays each direction by half the round-trip time', () => {
    expect(arrivals(['up', 'down'])).toEqual([1_150, 1_150]);
  });

  it('shares the bandwidth among connections', () => {
    expect(arrivals(['up', 'up'])).toEqual([2_110, 2_150]);
  });

  it('holds back the bytes while it is cut', () => {
    expect(arrivals(['up'], [{ atMs: 500, forMs: 7_000 }])).toEqual([8_150]);
  });
});
