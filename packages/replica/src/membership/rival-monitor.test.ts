import { nodeId, type Configuration, type NodeEvent } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import type { MemberIdentity } from './member-record.ts';
import { RivalMonitor } from './rival-monitor.ts';

/** Sets up the restored node b, whose list of members also names a and c. */
function setUp(voters = ['b'], more: Partial<MemberIdentity> = {}) {
  const clock = new VirtualClock();
  const answers = new Map<string, unknown>();
  const [onRival, onRefused] = [vi.fn(), vi.fn()];
  const monitor = new RivalMonitor({
    clock,
    listed: new Map(['a', 'b', 'c'].map((name) => [name, `${name}:1`])),
    identity: {
      id: nodeId('b'),
      identity: 'own',
      replaces: nodeId('b'),
      founders: {},
      ...more,
    } as MemberIdentity,
    configuration: () => ({ voters, learners: [], outgoing: [] }) as unknown as Configuration,
    send: (address) =>
      answers.has(address) ? Promise.resolve(answers.get(address)) : Promise.reject(new Error('down')),
    onRival,
    onRefused,
  });
  const appear = (
    name: string,
    members: readonly string[],
    leader: string | null = name,
    suffix = '..00000009',
  ): void =>
    void answers.set(`${name}:1`, {
      name,
      life: '0'.repeat(32),
      release: '',
      address: `${name}:1`,
      party: null,
      sees: {},
      leader,
      place: { id: name + suffix, identity: 'other', founders: {}, removed: false },
      members: {
        index: 1,
        addresses: Object.fromEntries(members.map((id) => [id.includes('..') ? id : id + suffix, null])),
      },
    });
  const reaction = async (): Promise<string> => {
    clock.advance(2_000);
    await new Promise(setImmediate);
    return onRefused.mock.calls.length > 0 ? 'stops' : onRival.mock.calls.length > 0 ? 'warns' : 'goes on';
  };
  return { monitor, appear, reaction };
}

it.each([
  ['stops', 'a single node that comes first by name', ['a'], 'a'],
  ['warns', 'a single node that comes later by name', ['c'], 'c'],
  ['stops', 'a larger cluster', ['c', 'd'], 'c'],
  ['goes on', 'a node without a leader', ['a', 'b', 'c'], null],
] as const)(
  'a running restored node decides how to react to a rival (reaction: %s, rival: %s)',
  async (expected, _, members, leader) => {
    const { monitor, appear, reaction } = setUp();
    await monitor.start();
    expect(await reaction()).toBe('goes on');
    appear(members[0], members, leader);
    expect(await reaction()).toBe(expected);
  },
);

it.each([
  ['stops', 'a'],
  ['warns', 'c'],
])(
  'two restored nodes that both await members settle their rivalry by name: node b %s if its rival is node %s',
  async (expected, rival) => {
    const awaited = ['unstarted-voter..00000001', 'unstarted-voter..00000002'];
    const { monitor, appear, reaction } = setUp(['b', ...awaited]);
    await monitor.start();
    appear(rival, [rival, ...awaited]);
    expect(await reaction()).toBe(expected);
  },
);

it('a restored node does not stop for a single node that began without data', async () => {
  const { monitor, appear, reaction } = setUp();
  appear('a', ['a'], 'a', '');
  await monitor.start();
  expect(await reaction()).toBe('warns');
});

it('a restored node refuses to start if a rival that takes precedence is running', async () => {
  const { monitor, appear } = setUp();
  appear('a', ['a']);
  await expect(monitor.start()).rejects.toMatchObject({ code: 'contradiction' });
});

it.each([
  ['has other members', ['b', 'd'], {}],
  ['was recovered from the rival', ['b'], { succeeds: { identity: 'other', term: 1, index: 1 } }],
])('a node warns of a rival but keeps running in this case: it %s', async (_, voters, more) => {
  const { monitor, appear, reaction } = setUp(voters, more);
  appear('a', ['a', 'c']);
  await monitor.start();
  expect(await reaction()).toBe('warns');
  expect(monitor.problem).toContain('a at a:1');
});

it('the monitor looks for a rival again once a listed member has been removed', async () => {
  const voters = ['a', 'b', 'c'];
  const { monitor, appear, reaction } = setUp(voters);
  let emit = (_: NodeEvent): void => undefined;
  await monitor.start();
  monitor.attach({ subscribe: (listener) => ((emit = listener), () => undefined) });
  appear('c', ['c']);
  expect(await reaction()).toBe('goes on');
  voters.pop();
  emit({ type: 'configuration' } as NodeEvent);
  expect(await reaction()).toBe('warns');
});
