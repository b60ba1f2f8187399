import { nodeId, type MembershipChange } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { MemberChanges, type MemberChangesOptions } from './member-changes.ts';
import { randomId } from './member-id.ts';
import { leaderStatus } from './node-status.test.support.ts';
import { peerTimeoutsFor } from './peer-timeouts.ts';

/** Answers `who` as the member whose id is the host of `address`. */
function answerAsMember(address: string): Promise<unknown> {
  const [id] = address.split(':');
  const place = { id, identity: 'own', founders: {}, removed: false };
  const who = { name: id, life: randomId(new SeededRandom(1)), address, release: '1', place };
  return Promise.resolve({ ...who, party: null, sees: {}, members: null, leader: null });
}

it('promoting a voter whose disk was emptied does not remove the learner that is replacing it', async () => {
  const clock = new VirtualClock();
  const members = { ...configuration(['n1', 'n2', 'n3'].map(nodeId)), learners: [nodeId('n2..1id4rl21')] };
  const status = { ...leaderStatus(), configuration: members };
  const received: MembershipChange[] = [];
  const changeMembership = (changes: MembershipChange[]) => Promise.resolve(received.push(...changes));
  const changes = new MemberChanges({
    mode: { kind: 'invited' },
    clock,
    timeouts: peerTimeoutsFor(),
    node: { id: status.id, status: () => status, changeMembership },
    memberIdentity: () => ({ identity: 'a' }),
    addressOf: () => null,
    factsOf: () => ({}),
  } as unknown as MemberChangesOptions);
  await changes.execute({ type: 'promote', id: 'n2', replaces: null });
  expect(received).toEqual([]);
});

it('a delayed promotion does not bring back a member that was removed meanwhile', async () => {
  const clock = new VirtualClock();
  const status = {
    ...leaderStatus(),
    configuration: configuration(['n1', 'n2'].map(nodeId)),
    peers: [{ id: 'n2', recentlyActive: true }],
  };
  const changes = new MemberChanges({
    mode: { kind: 'invited' },
    clock,
    timeouts: peerTimeoutsFor(),
    node: { id: status.id, status: () => status, changeMembership: () => expect.unreachable() },
    memberIdentity: () => ({ identity: 'own' }),
    addressOf: () => 'n2:1',
    send: answerAsMember,
  } as unknown as MemberChangesOptions);
  const promotion = changes.execute({ type: 'promote', id: 'n2', replaces: null });
  status.configuration = configuration([nodeId('n1')]);
  await expect(promotion).rejects.toMatchObject({ code: 'member_not_found' });
});

it('the leader does not admit a node if another node of that name was admitted meanwhile', async () => {
  const clock = new VirtualClock();
  const status = {
    ...leaderStatus(),
    configuration: configuration([nodeId('n1')]),
  };
  const newcomer = { name: nodeId('n2'), life: randomId(new SeededRandom(1)), address: 'n2:1' };
  const who = { ...newcomer, release: '1', place: null, party: null, sees: {}, members: null, leader: null };
  const changes = new MemberChanges({
    mode: { kind: 'invited' },
    clock,
    timeouts: peerTimeoutsFor(),
    node: { id: status.id, status: () => status, changeMembership: () => expect.unreachable() },
    addressOf: () => null,
    send: () => Promise.resolve(who),
  } as unknown as MemberChangesOptions);
  const admission = changes.execute({ type: 'admit', ...newcomer, role: 'voter', replaces: null });
  status.configuration = configuration(['n1', 'n2..1id4rl21'].map(nodeId));
  await expect(admission).rejects.toMatchObject({ code: 'change_in_progress' });
});

it('the leader does not promote a learner if a node of another cluster answers under its name and address', async () => {
  const status = {
    ...leaderStatus(),
    configuration: configuration([nodeId('n1')], [nodeId('n2')]),
    peers: [{ id: 'n2', recentlyActive: true }],
  };
  const place = { id: 'n2', identity: 'other', founders: {}, removed: false };
  const who = { name: 'n2', life: randomId(new SeededRandom(1)), address: 'n2:1', release: '1', place };
  const changes = new MemberChanges({
    mode: { kind: 'invited' },
    clock: new VirtualClock(),
    timeouts: peerTimeoutsFor(),
    node: { id: status.id, status: () => status, changeMembership: () => expect.unreachable() },
    memberIdentity: () => ({ identity: 'own' }),
    addressOf: () => 'n2:1',
    send: () => Promise.resolve({ ...who, party: null, sees: {}, members: null, leader: null }),
  } as unknown as MemberChangesOptions);
  const promotion = changes.execute({ type: 'promote', id: 'n2', replaces: null });
  await expect(promotion).rejects.toMatchObject({ code: 'node_unreachable' });
});

it('the leader refuses the second of two removals that together would leave no majority', async () => {
  const clock = new VirtualClock();
  const status = {
    ...leaderStatus(),
    configuration: configuration(['n1', 'n2', 'n3', 'n4'].map(nodeId)),
    peers: ['n3', 'n4'].map((id) => ({ id, recentlyActive: true })),
  };
  const changes = new MemberChanges({
    mode: { kind: 'invited' },
    clock,
    timeouts: peerTimeoutsFor(),
    node: { id: status.id, status: () => status, changeMembership: () => expect.unreachable() },
    addressOf: (id: string) => `${id}:1`,
    memberIdentity: () => ({ identity: 'own' }),
    send: answerAsMember,
  } as unknown as MemberChangesOptions);
  const removal = changes.execute({ type: 'remove', id: 'n4' });
  status.configuration = configuration(['n1', 'n2', 'n4'].map(nodeId));
  await expect(removal).rejects.toMatchObject({ code: 'quorum_at_risk' });
});

it('the leader adds no more than 32 members that have not been started', async () => {
  const status = { ...leaderStatus(), configuration: configuration(['n1', 'n2'].map(nodeId)) };
  const changeMembership = (added: MembershipChange[]): void => {
    const { voters, learners } = status.configuration;
    status.configuration = configuration(voters, [...learners, ...added.map(({ id }) => id)]);
  };
  const changes = new MemberChanges({
    mode: { kind: 'invited' },
    clock: new VirtualClock(),
    random: new SeededRandom(1),
    timeouts: peerTimeoutsFor(),
    remedies: { reachNode: '' },
    node: { id: status.id, status: () => status, changeMembership },
    memberIdentity: () => ({ identity: 'own' }),
    addressOf: () => null,
    factsOf: () => ({}),
    send: () => Promise.reject(new Error('nobody listens')),
  } as unknown as MemberChangesOptions);
  const add = (port: number): Promise<unknown> =>
    changes.execute({ type: 'add', address: `n3:${port}`, role: 'voter', replaces: null, unstarted: true });
  for (let port = 1; port <= 32; port++) await add(port);
  await expect(add(33)).rejects.toMatchObject({ code: 'not_joinable' });
  expect(status.configuration.learners).toHaveLength(32);
});
