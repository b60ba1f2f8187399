import { VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { RequestMemory } from './request-memory.ts';
import { TickBudget } from './tick-budget.ts';

const MIB = 1_048_576;
const never = (): void => expect.unreachable('nothing is to be revoked');

describe('memory for requests', () => {
  it('is partly reserved for small requests', () => {
    const memory = new RequestMemory(new VirtualClock(), 4 * MIB);
    expect([memory.take(3 * MIB), memory.take(MIB), memory.take(1000)]).toEqual([true, false, true]);
    memory.give(3 * MIB);
    expect(memory.take(2 * MIB)).toBe(true);
    expect(memory.taken).toBe(2 * MIB + 1000);
  });

  it('is granted to a request that exceeds the whole budget, but then to no other request', () => {
    const memory = new RequestMemory(new VirtualClock(), MIB);
    expect([memory.take(2 * MIB), memory.take(1)]).toEqual([true, false]);
  });

  it('is taken away from a request that arrives too slowly, once other requests need it', () => {
    const clock = new VirtualClock();
    const memory = new RequestMemory(clock, 4 * MIB);
    const revoked: string[] = [];
    const slow = memory.receive(3 * MIB, () => revoked.push('slow'));
    clock.advance(4_999);
    expect(memory.receive(MIB, never)).toBeNull();
    clock.advance(1);
    expect(memory.receive(MIB, never)).not.toBeNull();
    expect(revoked).toEqual(['slow']);
    slow?.free();
    expect(memory.taken).toBe(MIB);
  });

  it('is not taken away from a request that has arrived and waits for its answer', () => {
    const clock = new VirtualClock();
    const memory = new RequestMemory(clock, 4 * MIB);
    memory.receive(3 * MIB, never)?.arrived();
    clock.advance(60_000);
    expect(memory.receive(MIB, never)).toBeNull();
  });

  it('is granted to waiting requests in order, whether it was released or revoked', () => {
    const clock = new VirtualClock();
    const memory = new RequestMemory(clock, 4 * MIB);
    const served: string[] = [];
    const ask = (name: string): void =>
      memory.retry(
        () => memory.receive(2 * MIB, () => served.push(`not ${name}`)) !== null && served.push(name) > 0,
      );
    const first = memory.receive(3 * MIB, never);
    ask('a');
    ask('b');
    clock.advance(2_000);
    expect(served).toEqual([]);
    first?.free();
    expect(served).toEqual(['a']);
    clock.advance(6_000);
    expect(served).toEqual(['a', 'not a', 'b']);
  });
});

it('a tick budget admits a fixed amount of work per tick, and defers the rest to later ticks in order', () => {
  const clock = new VirtualClock();
  const budget = new TickBudget(clock, 10);
  const passed: string[] = [];
  const pass = (name: string, amount: number): void => {
    if (budget.passes(amount)) passed.push(name);
    else budget.later(amount, () => passed.push(name));
  };
  for (const name of ['a', 'b', 'c', 'd', 'e']) pass(name, 4);
  expect(passed).toEqual(['a', 'b']);
  clock.runDeferred();
  expect(passed).toEqual(['a', 'b', 'c', 'd', 'e']);
  pass('larger than the budget', 100);
  expect(passed).toHaveLength(6);
});

it('the request memory keeps a part for small requests even if a large request grows in small steps', () => {
  const memory = new RequestMemory(new VirtualClock(), 4 * MIB);
  memory.take(1);
  const reservation = memory.receive(1_000, () => undefined);
  while (reservation?.grow(1_000) === true);
  expect(memory.taken).toBeLessThanOrEqual(3 * MIB);
});

it('the request memory limits queued requests by its total size, not by its smaller throttled share', () => {
  const MIB = 1_048_576;
  const clock = new VirtualClock();
  const memory = new RequestMemory(clock, 64 * MIB, { defer: (run) => clock.defer(run), share: 0.01 });
  expect([memory.hold(48 * MIB), memory.hold(MIB), memory.take(4 * MIB)]).toEqual([true, false, true]);
  while (memory.take(65_536));
  expect([memory.taken, memory.hold(1)]).toEqual([64 * MIB, false]);
  memory.release(48 * MIB);
  expect(memory.taken).toBe(16 * MIB);
});
