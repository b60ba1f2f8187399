import { VirtualClock } from '@seaworthy/core/testing';
import { DEFAULT_LIMITS, encodeCommand, encodeTransaction, type Reply } from '@seaworthy/client/wire';
import { logIndex, term } from '@seaworthy/core';
import { expect, it } from 'vitest';

import { encodeLevel, NEWEST_LEVEL, UnreadableEntryError } from '../../machine/entries/level.ts';
import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { FakeNode } from '../../testing/fake-node.ts';
import { KvService } from '../kv-service.ts';

it('a cluster uses new features and their settings once all of its members support them', () => {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  const node = new FakeNode(machine, clock);
  let known = 1;
  const settings = { ...INITIAL_SETTINGS, quotaBytes: 5 };
  const options = { stateMachine: machine, clock, limits: DEFAULT_LIMITS, settings, findUrl: () => null };
  const service = new KvService({ ...options, memberLevel: () => known });
  service.attach(node);
  clock.advance(1_000);
  expect([machine.level, machine.settings]).toEqual([1, INITIAL_SETTINGS]);
  const replies: Reply[] = [];
  const ask = (): void => {
    const body = encodeTransaction({ if: [], then: [{ do: 'leases' }], else: [] });
    service.execute(encodeCommand({ op: 'txn', body }), (reply) => replies.push(reply), {
      caller: 'trusted',
    });
    clock.runDeferred();
  };
  ask();
  // The members may support a level that this release does not know.
  known = 9;
  clock.advance(300);
  expect([machine.level, machine.settings]).toEqual([NEWEST_LEVEL, settings]);
  ask();
  expect(replies).toMatchObject([{ refusal: { code: 'upgrade_incomplete' } }, { ok: true }]);
});

it('a leader proposes new limits when the members change, as far as the feature level allows', () => {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  let [known, quotaBytes, checks] = [4, 100, 0];
  const service = new KvService({
    stateMachine: machine,
    clock,
    limits: DEFAULT_LIMITS,
    settings: INITIAL_SETTINGS,
    findUrl: () => null,
    memberLevel: () => known,
    fitSettings: (settings) => {
      checks++;
      return { ...settings, quotaBytes, quotaCountsOverhead: true };
    },
  });
  service.attach(new FakeNode(machine, clock));
  clock.advance(1_000);
  expect(machine.settings).toEqual({ ...INITIAL_SETTINGS, quotaBytes: 100 });
  known = 5;
  clock.advance(1_000);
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

it('a server without a leader redirects requests that need a higher feature level than its own', () => {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  const options = { stateMachine: machine, clock, limits: DEFAULT_LIMITS, settings: INITIAL_SETTINGS };
  const service = new KvService({ ...options, findUrl: () => null });
  const node = new FakeNode(machine, clock);
  [node.role, node.leader] = ['follower', null];
  service.attach(node);
  const replies: Reply[] = [];
  const body = encodeTransaction({ if: [], then: [{ do: 'leases' }], else: [] });
  service.execute(encodeCommand({ op: 'txn', body }), (reply) => replies.push(reply), { caller: 'trusted' });
  clock.runDeferred();
  expect(replies).toMatchObject([{ refusal: { code: 'not_leader' } }]);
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
