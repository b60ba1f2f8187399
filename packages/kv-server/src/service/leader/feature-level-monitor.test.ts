import { VirtualClock } from '@seaworthy/core/testing';
import { DEFAULT_LIMITS, encodeCommand } from '@seaworthy/client/wire';
import { logIndex, term } from '@seaworthy/core';
import { expect, it } from 'vitest';

import { encodeLevel, NEWEST_LEVEL, UnreadableEntryError } from '../../machine/entries/level.ts';
import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { FakeNode } from '../../testing/fake-node.ts';
import { KvService } from '../kv-service.ts';

it.each([1, 9])(
  'a leader puts its settings into effect and then raises the level, if the members report %i',
  (known) => {
    const clock = new VirtualClock();
    const machine = new KvStateMachine();
    const settings = { ...INITIAL_SETTINGS, quotaBytes: 5, quotaCountsOverhead: true };
    const options = { stateMachine: machine, clock, limits: DEFAULT_LIMITS, settings, findUrl: () => null };
    const service = new KvService({ ...options, memberLevel: () => known });
    const seen: unknown[] = [];
    machine.onLevel = () => seen.push([machine.level, machine.settings]);
    service.attach(new FakeNode(machine, clock));
    clock.advance(1_000);
    expect(seen).toEqual([[NEWEST_LEVEL, settings]]);
  },
);

it('a leader proposes new limits when the members change', () => {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  let [quotaBytes, checks] = [100, 0];
  const service = new KvService({
    stateMachine: machine,
    clock,
    limits: DEFAULT_LIMITS,
    settings: INITIAL_SETTINGS,
    findUrl: () => null,
    fitSettings: (settings) => {
      checks++;
      return { ...settings, quotaBytes, quotaCountsOverhead: true };
    },
  });
  service.attach(new FakeNode(machine, clock));
  clock.advance(1_000);
  expect(machine.settings).toEqual({ ...INITIAL_SETTINGS, quotaBytes: 100, quotaCountsOverhead: true });
  quotaBytes = 50;
  clock.advance(1_100);
  expect(machine.settings).toEqual({ ...INITIAL_SETTINGS, quotaBytes: 50, quotaCountsOverhead: true });
  const { lastIndex } = machine;
  clock.advance(10_000);
  expect(machine.lastIndex).toBe(lastIndex);
  service.refuseNew();
  checks = 0;
  clock.advance(10_000);
  expect(checks).toBe(0);
});

it('a replica stops at an entry that it cannot read, and says what to do', () => {
  const machine = new KvStateMachine();
  let index = 0;
  const apply = (data: Uint8Array): unknown =>
    machine.apply([{ index: logIndex(++index), term: term(1), kind: 'command', data }]);
  apply(encodeLevel(NEWEST_LEVEL));
  const unknown = encodeCommand({ op: 'delete', key: new Uint8Array([1]) });
  unknown[0] = 99;
  for (const entry of [encodeLevel(NEWEST_LEVEL + 1), unknown]) {
    expect(() => apply(entry)).toThrow(UnreadableEntryError);
    expect(() => apply(entry)).toThrow(/Start this node with the release that the others have/);
  }
});
