import { VirtualClock } from '@seaworthy/core/testing';
import { beforeEach, describe, expect, it } from 'vitest';

import { ConnectionLimiter, type TrackedConnection } from './connection-limiter.ts';
import { connectionsWithin, descriptorLimit } from './descriptors.ts';

let clock: VirtualClock;
let dismissed: string[];

beforeEach(() => {
  clock = new VirtualClock();
  dismissed = [];
});

class Caller implements TrackedConnection {
  lastRequestAt: number | null = null;
  isWaiting = false;
  isPaused = false;
  readonly name: string;

  constructor(name: string) {
    this.name = name;
  }

  asks(): void {
    this.lastRequestAt = clock.monotonicNow();
  }

  evict(): void {
    dismissed.push(this.name);
  }
}

describe('places', () => {
  it('are given until there are none', () => {
    const limiter = new ConnectionLimiter(clock, 2);
    const [a, b, c] = ['a', 'b', 'c'].map((name) => new Caller(name)) as [Caller, Caller, Caller];
    expect([a, b, c].map((tracked) => limiter.take(tracked))).toEqual([true, true, false]);
    limiter.leave(a);
    expect(limiter.take(c)).toBe(true);
    expect(limiter.taken).toBe(2);
  });

  it('of those that never ask for anything go to newcomers, the oldest first', () => {
    const limiter = new ConnectionLimiter(clock, 3);
    const polite = new Caller('polite');
    limiter.take(polite);
    polite.asks();
    limiter.take(new Caller('first'));
    limiter.take(new Caller('second'));
    clock.advance(99);
    expect(limiter.take(new Caller('early'))).toBe(false);
    clock.advance(1);
    expect(limiter.take(new Caller('third'))).toBe(true);
    expect(limiter.take(new Caller('fourth'))).toBe(true);
    expect(limiter.take(new Caller('fifth'))).toBe(false);
    expect(dismissed).toEqual(['first', 'second']);
  });

  it('of those that had their last answer go first', () => {
    const limiter = new ConnectionLimiter(clock, 2);
    const leaving = new Caller('leaving');
    limiter.take(new Caller('silent'));
    limiter.take(leaving);
    limiter.leaves(leaving);
    expect(limiter.taken).toBe(2);
    clock.advance(200);
    expect(limiter.take(new Caller('third'))).toBe(true);
    expect(dismissed).toEqual(['leaving']);
  });

  it('of those that nothing was read from lately are not taken for silent', () => {
    const limiter = new ConnectionLimiter(clock, 2);
    const [paused, silent] = [new Caller('held up'), new Caller('silent')];
    limiter.take(paused);
    limiter.take(silent);
    paused.isPaused = true;
    clock.advance(100);
    expect(limiter.take(new Caller('third'))).toBe(true);
    expect(dismissed).toEqual(['silent']);
    paused.isPaused = false;
    expect(limiter.take(new Caller('fourth'))).toBe(false);
  });

  it('of those that have not asked for long go next, but never while an answer is due', () => {
    const limiter = new ConnectionLimiter(clock, 3);
    const [waiting, idle, busy] = ['waiting', 'idle', 'busy'].map((name) => new Caller(name)) as [
      Caller,
      Caller,
      Caller,
    ];
    for (const tracked of [waiting, idle, busy]) {
      limiter.take(tracked);
      tracked.asks();
    }
    waiting.isWaiting = true;
    clock.advance(9_999);
    busy.asks();
    expect(limiter.take(new Caller('early'))).toBe(false);
    clock.advance(1);
    expect(limiter.take(new Caller('late'))).toBe(true);
    expect(dismissed).toEqual(['idle']);
    expect(limiter.take(new Caller('later'))).toBe(false);
  });

  it('are found among thousands that are in use', () => {
    const limiter = new ConnectionLimiter(clock, 10_000);
    const guests = Array.from({ length: 10_000 }, (_, number) => new Caller(String(number)));
    for (const tracked of guests) {
      limiter.take(tracked);
      tracked.asks();
    }
    clock.advance(10_000);
    for (const tracked of guests) if (tracked.name !== '7777') tracked.asks();
    let tries = 1;
    while (!limiter.take(new Caller('newcomer'))) tries++;
    expect(dismissed).toEqual(['7777']);
    expect(tries).toBeLessThan(400);
  });
});

describe('descriptors', () => {
  it('are kept for disk and peers before clients get any', () => {
    expect(connectionsWithin(1024)).toBe(768);
    expect(connectionsWithin(256)).toBe(128);
    expect(connectionsWithin(1)).toBe(1);
    expect(connectionsWithin(Infinity)).toBe(Infinity);
    expect(descriptorLimit()).toBeGreaterThan(64);
  });
});
