import { VirtualClock } from '@seaworthy/core/testing';
import { beforeEach, describe, expect, it } from 'vitest';

import { ConnectionLimiter, type TrackedConnection } from './connection-limiter.ts';
import { connectionsWithin, descriptorLimit } from './descriptors.ts';

let clock: VirtualClock;
let evicted: string[];

beforeEach(() => {
  clock = new VirtualClock();
  evicted = [];
});

class FakeConnection implements TrackedConnection {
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
    evicted.push(this.name);
  }
}

it('the limiter does not evict an upgraded connection when memory is short', () => {
  const limiter = new ConnectionLimiter(clock, 100);
  const [native, http] = [
    Object.assign(new FakeConnection('native'), { isUpgraded: true }),
    new FakeConnection('http'),
  ];
  for (const connection of [native, http]) {
    limiter.take(connection);
    connection.asks();
  }
  clock.advance(60_000);
  const taken = ['a', 'b'].map((name) => limiter.take(new FakeConnection(name), false));
  expect([taken, evicted]).toEqual([[true, false], ['http']]);
});

describe('connection slots', () => {
  it('are handed out until none is free', () => {
    const limiter = new ConnectionLimiter(clock, 2);
    const [a, b, c] = ['a', 'b', 'c'].map((name) => new FakeConnection(name)) as [
      FakeConnection,
      FakeConnection,
      FakeConnection,
    ];
    expect([a, b, c].map((tracked) => limiter.take(tracked))).toEqual([true, true, false]);
    limiter.release(a);
    expect(limiter.take(c)).toBe(true);
    expect(limiter.taken).toBe(2);
  });

  it('are reclaimed from connections that have sent no request, oldest first', () => {
    const limiter = new ConnectionLimiter(clock, 3);
    const polite = new FakeConnection('polite');
    limiter.take(polite);
    polite.asks();
    limiter.take(new FakeConnection('first'));
    limiter.take(new FakeConnection('second'));
    clock.advance(99);
    expect(limiter.take(new FakeConnection('early'))).toBe(false);
    clock.advance(1);
    expect(limiter.take(new FakeConnection('third'))).toBe(true);
    expect(limiter.take(new FakeConnection('fourth'))).toBe(true);
    expect(limiter.take(new FakeConnection('fifth'))).toBe(false);
    expect(evicted).toEqual(['first', 'second']);
  });

  it('are reclaimed first from connections that have received their final response', () => {
    const limiter = new ConnectionLimiter(clock, 2);
    const leaving = new FakeConnection('leaving');
    limiter.take(new FakeConnection('silent'));
    limiter.take(leaving);
    limiter.markClosing(leaving);
    expect(limiter.taken).toBe(2);
    clock.advance(200);
    expect(limiter.take(new FakeConnection('third'))).toBe(true);
    expect(evicted).toEqual(['leaving']);
  });

  it('are not reclaimed from a paused connection, which may have an unread request', () => {
    const limiter = new ConnectionLimiter(clock, 2);
    const [paused, silent] = [new FakeConnection('held up'), new FakeConnection('silent')];
    limiter.take(paused);
    limiter.take(silent);
    paused.isPaused = true;
    clock.advance(100);
    expect(limiter.take(new FakeConnection('third'))).toBe(true);
    expect(evicted).toEqual(['silent']);
    paused.isPaused = false;
    expect(limiter.take(new FakeConnection('fourth'))).toBe(false);
  });

  it('are reclaimed from long-idle connections, but never from a connection that awaits an answer', () => {
    const limiter = new ConnectionLimiter(clock, 3);
    const [waiting, idle, busy] = ['waiting', 'idle', 'busy'].map((name) => new FakeConnection(name)) as [
      FakeConnection,
      FakeConnection,
      FakeConnection,
    ];
    for (const tracked of [waiting, idle, busy]) {
      limiter.take(tracked);
      tracked.asks();
    }
    waiting.isWaiting = true;
    clock.advance(9_999);
    busy.asks();
    expect(limiter.take(new FakeConnection('early'))).toBe(false);
    clock.advance(1);
    expect(limiter.take(new FakeConnection('late'))).toBe(true);
    expect(evicted).toEqual(['idle']);
    expect(limiter.take(new FakeConnection('later'))).toBe(false);
  });

  it('can be freed even if thousands of other connections are in use', () => {
    const limiter = new ConnectionLimiter(clock, 10_000);
    const connections = Array.from({ length: 10_000 }, (_, number) => new FakeConnection(String(number)));
    for (const tracked of connections) {
      limiter.take(tracked);
      tracked.asks();
    }
    clock.advance(10_000);
    for (const tracked of connections) if (tracked.name !== '7777') tracked.asks();
    let tries = 1;
    while (!limiter.take(new FakeConnection('newcomer'))) tries++;
    expect(evicted).toEqual(['7777']);
    expect(tries).toBeLessThan(400);
  });
});

describe('file descriptors', () => {
  it('are reserved for the disk and the peers before clients get any', () => {
    expect(connectionsWithin(1024)).toBe(768);
    expect(connectionsWithin(256)).toBe(128);
    expect(connectionsWithin(1)).toBe(1);
    expect(connectionsWithin(Infinity)).toBe(Infinity);
    expect(descriptorLimit()).toBeGreaterThan(64);
  });
});
