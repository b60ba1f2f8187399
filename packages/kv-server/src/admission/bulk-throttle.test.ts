import { CommandReader, encodeCommand, type Request } from '@seaworthy/client/wire';
import { VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { NO_ANSWER } from '../service/auth/privileges.ts';
import { BulkThrottle } from './bulk-throttle.ts';
import { ClientCredit } from './client-credit.ts';
import { RequestMemory } from './request-memory.ts';
import { TickBudget } from './tick-budget.ts';

const MIB = 1_048_576;
const key = Buffer.from('a');
const PUT: Request = { op: 'put', key, value: key };

/** Sets up an established client whose requests have so far been answered within `usualMs`. */
function scene({ maxDelayMs = 5, usualMs = 1 } = {}) {
  const clock = new VirtualClock();
  const way = new BulkThrottle(clock, maxDelayMs);
  const credit = new ClientCredit();
  const ask = (times: number, tookMs: number, { request = PUT, concurrent = 1 } = {}): void => {
    const encoded = encodeCommand(request);
    const read = new CommandReader().read(encoded);
    for (let time = 0; time < times; time++) {
      clock.advance(10);
      const responders = Array.from({ length: concurrent }, () =>
        way.follow(credit, read, encoded.length, true, () => undefined),
      );
      clock.advance(tookMs);
      for (const respond of responders) respond({ ok: true, answer: NO_ANSWER });
    }
  };
  ask(300, usualMs);
  return { clock, way, ask };
}

describe('bulk work', () => {
  it('is throttled to an eighth of the time for as long as a light client is being delayed', () => {
    const { clock, way, ask } = scene();
    ask(100, 20);
    expect(way.share).toBe(1 / 8);
    clock.advance(10_000);
    expect(way.share).toBe(1);
  });

  it('is not throttled if one request in a hundred is late', () => {
    const { way, ask } = scene();
    for (let round = 0; round < 50; round++) {
      ask(1, 200);
      expect(way.share).toBe(1);
      ask(99, 1);
    }
  });

  it.each<[string, Parameters<typeof scene>[0], { request?: Request; concurrent?: number }]>([
    ['the throttle is turned off', { maxDelayMs: 0 }, {}],
    ['all writes take long', { usualMs: 15 }, {}],
    ['the client has many requests open itself', {}, { concurrent: 100 }],
    ['the client writes much', {}, { request: { op: 'put', key, value: new Uint8Array(100_000) } }],
  ])('is not throttled if %s', (_, options, how) => {
    const { way, ask } = scene(options);
    ask(100, 20, how);
    expect(way.share).toBe(1);
  });

  it('is not throttled if writes are merely slower than reads', () => {
    const { way, ask } = scene({ usualMs: 20 });
    ask(10, 1, { request: { op: 'get', key, serializable: false } });
    ask(100, 20);
    expect(way.share).toBe(1);
  });

  it('is throttled for a client whose requests have piled up during a stall', () => {
    const { way, ask } = scene();
    ask(1, 500, { concurrent: 50 });
    ask(20, 40, { concurrent: 4 });
    expect(way.share).toBeLessThan(1 / 4);
  });

  it('pauses after a write for as long as its share of the time requires', () => {
    const { clock, way, ask } = scene();
    let ended = 0;
    way.afterWrite(clock.monotonicNow() - 10, () => ended++);
    expect(ended).toBe(1);
    ask(100, 20);
    way.afterWrite(clock.monotonicNow() - 10, () => ended++);
    clock.advance(69);
    expect(ended).toBe(1);
    clock.advance(1);
    expect(ended).toBe(2);
  });

  it('runs in smaller steps while it is throttled', () => {
    const { clock, way, ask } = scene();
    const [budget, memory] = [new TickBudget(way, 800), new RequestMemory(clock, 8 * MIB, way)];
    ask(100, 20);
    expect([budget.passes(100), budget.passes(1)]).toEqual([true, false]);
    expect([MIB, MIB, MIB, 1_000].map((bytes) => memory.take(bytes))).toEqual([true, true, false, true]);
  });
});

it.each([
  [2, 8, true],
  [8, 2, false],
])(
  'client credit decides whether a connection is light: busy for %i ms, then idle for %i ms, repeatedly (light: %s)',
  (busyMs, idleMs, isLight) => {
    const credit = new ClientCredit();
    for (let now = 0; now < 1_000; now += busyMs + idleMs) {
      credit.setOccupied(true, now);
      credit.setOccupied(false, now + busyMs);
    }
    expect(credit.isLight).toBe(isLight);
  },
);

it('a connection still counts as light after one slow answer, but not after being busy continuously', () => {
  const credit = new ClientCredit();
  credit.setOccupied(false, 0);
  const isLight = Array.from({ length: 20 }, (_, request) => {
    credit.setOccupied(true, (request + 1) * 3_000);
    credit.setOccupied(false, (request + 2) * 3_000);
    return credit.isLight;
  });
  expect([isLight[0], isLight.at(-1)]).toEqual([true, false]);
});
