import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { Headroom } from './headroom.ts';
import { MemoryGuard } from './memory-guard.ts';

const MIB = 1_048_576;

function setUp() {
  const clock = new VirtualClock();
  const state = { resident: 300 * MIB, heldBytes: 80 * MIB, appliedBytes: 0 };
  const headroom = new Headroom(
    512 * MIB,
    () => 250 * MIB,
    () => state.resident,
  );
  return { clock, state, guard: new MemoryGuard({ clock, headroom, stateMachine: state }) };
}

it('slows the writes while the resident memory is near the limit', () => {
  const { clock, state, guard } = setUp();
  const at = (residentMib: number): boolean => {
    state.resident = residentMib * MIB;
    clock.advance(10);
    return guard.slowsWrites;
  };
  expect([at(300), at(480), at(400)]).toEqual([false, true, false]);
});

it('slows the writes that run far ahead of a snapshot, until it is written', async () => {
  const { state, guard } = setUp();
  const after = (mebibytes: number): boolean => {
    state.appliedBytes += mebibytes * MIB;
    return guard.slowsWrites;
  };
  await guard.paceSnapshot(async () => expect([after(30), after(10)]).toEqual([false, true]));
  expect(after(100)).toBe(false);
});

it('ends the unfinished answers that keep overwritten values, once memory is exhausted', () => {
  const { clock, state, guard } = setUp();
  const ended: string[] = [];
  guard.watchAnswer(() => ended.push('sent'))();
  guard.watchAnswer(() => ended.push('old'));
  state.appliedBytes += 100 * MIB;
  guard.watchAnswer(() => ended.push('new'));
  clock.advance(1_000);
  expect(ended).toEqual([]);
  state.resident = 480 * MIB;
  clock.advance(1_000);
  expect(ended).toEqual(['old']);
});
