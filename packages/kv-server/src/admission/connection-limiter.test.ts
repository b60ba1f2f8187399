import { VirtualClock } from '@seaworthy/core/testing';
import { beforeEach, describe, expect, it } from 'vitest';

import { Places, type Guest } from './connection-limiter.ts';
import { connectionsWithin, descriptorLimit } from './descriptors.ts';

let clock: VirtualClock;
let dismissed: string[];

beforeEach(() => {
  clock = new VirtualClock();
  dismissed = [];
});

class Visitor implements Guest {
  lastAsked: number | null = null;
  isWaiting = false;
  isHeldUp = false;
  readonly name: string;

  constructor(name: string) {
    this.name = name;
  }

  asks(): void {
    this.lastAsked = clock.monotonicNow();
  }

  dismiss(): void {
    dismissed.push(this.name);
  }
}

describe('places', () => {
  it('are given until there are none', () => {
    const places = new Places(clock, 2);
    const [a, b, c] = ['a', 'b', 'c'].map((name) => new Visitor(name)) as [Visitor, Visitor, Visitor];
    expect([a, b, c].map((guest) => places.take(guest))).toEqual([true, true, false]);
    places.leave(a);
    expect(places.take(c)).toBe(true);
    expect(places.taken).toBe(2);
  });

  it('of those that never ask for anything go to newcomers, the oldest first', () => {
    const places = new Places(clock, 3);
    const polite = new Visitor('polite');
    places.take(polite);
    polite.asks();
    places.take(new Visitor('first'));
    places.take(new Visitor('second'));
    clock.advance(99);
    expect(places.take(new Visitor('early'))).toBe(false);
    clock.advance(1);
    expect(places.take(new Visitor('third'))).toBe(true);
    expect(places.take(new Visitor('fourth'))).toBe(true);
    expect(places.take(new Visitor('fifth'))).toBe(false);
    expect(dismissed).toEqual(['first', 'second']);
  });

  it('of those that had their last answer go first', () => {
    const places = new Places(clock, 2);
    const leaving = new Visitor('leaving');
    places.take(new Visitor('silent'));
    places.take(leaving);
    places.leaves(leaving);
    expect(places.taken).toBe(2);
    clock.advance(200);
    expect(places.take(new Visitor('third'))).toBe(true);
    expect(dismissed).toEqual(['leaving']);
  });

  it('of those that nothing was read from lately are not taken for silent', () => {
    const places = new Places(clock, 2);
    const [heldUp, silent] = [new Visitor('held up'), new Visitor('silent')];
    places.take(heldUp);
    places.take(silent);
    heldUp.isHeldUp = true;
    clock.advance(100);
    expect(places.take(new Visitor('third'))).toBe(true);
    expect(dismissed).toEqual(['silent']);
    heldUp.isHeldUp = false;
    expect(places.take(new Visitor('fourth'))).toBe(false);
  });

  it('of those that have not asked for long go next, but never while an answer is due', () => {
    const places = new Places(clock, 3);
    const [waiting, idle, busy] = ['waiting', 'idle', 'busy'].map((name) => new Visitor(name)) as [
      Visitor,
      Visitor,
      Visitor,
    ];
    for (const guest of [waiting, idle, busy]) {
      places.take(guest);
      guest.asks();
    }
    waiting.isWaiting = true;
    clock.advance(9_999);
    busy.asks();
    expect(places.take(new Visitor('early'))).toBe(false);
    clock.advance(1);
    expect(places.take(new Visitor('late'))).toBe(true);
    expect(dismissed).toEqual(['idle']);
    expect(places.take(new Visitor('later'))).toBe(false);
  });

  it('are found among thousands that are in use', () => {
    const places = new Places(clock, 10_000);
    const guests = Array.from({ length: 10_000 }, (_, number) => new Visitor(String(number)));
    for (const guest of guests) {
      places.take(guest);
      guest.asks();
    }
    clock.advance(10_000);
    for (const guest of guests) if (guest.name !== '7777') guest.asks();
    let tries = 1;
    while (!places.take(new Visitor('newcomer'))) tries++;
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
