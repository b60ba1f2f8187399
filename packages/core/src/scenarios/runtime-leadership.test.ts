import { afterEach, describe, expect, it } from 'vitest';

import { nodeId } from '../raft/types.ts';
import type { Member } from './lab-cluster.test.support.ts';
import { ledgers, one, type Ledger, type LedgerCluster } from './lab-ledger.test.support.ts';

type Server = Member<Ledger, string>;

let cluster: LedgerCluster;
afterEach(async () => {
  cluster.verify();
  await cluster.stop();
});

async function cast(node: object = {}, size = 3): Promise<readonly [Server, Server, Server]> {
  cluster = await ledgers(size, { node, stepMs: 1 });
  await one(cluster, 'first');
  await cluster.run(200);
  const leader = await cluster.elected();
  const [follower, other] = cluster.followersOf(leader);
  if (follower === undefined || other === undefined) throw new Error('expected three servers');
  return [leader, follower, other];
}

async function timeUntil(condition: () => boolean): Promise<number> {
  const begin = cluster.clock.monotonicNow();
  await cluster.until(condition);
  return cluster.clock.monotonicNow() - begin;
}

/** The leadership transfer events that a node has emitted, in order. */
function transfers({ events }: Server): readonly string[] {
  return events.flatMap((event) => {
    if (event.type === 'transfer-started') return [`to ${event.to}`];
    return event.type === 'transfer-ended' ? ['over'] : [];
  });
}

function leads(member: Server): boolean {
  return member.node?.status().role === 'leader';
}

describe('stepping down', () => {
  it('makes the most up-to-date follower the leader at once', async () => {
    const [leader, follower, other] = await cast();
    cluster.hub.cut.add(other.id);
    await cluster.settled(cluster.propose(leader, 'x'));
    cluster.hub.cut.delete(other.id);
    const asked = cluster.propose(leader, 'y');
    cluster.clock.runDeferred();
    leader.node?.stepDown();
    expect(leads(leader)).toBe(false);
    await cluster.settled(asked);
    expect(asked).toMatchObject({ outcome: { ok: false, error: { code: 'outcome_unknown' } }, settled: 1 });
    expect(await timeUntil(() => leads(follower) || leads(other))).toBeLessThan(50);
    expect(leads(follower), 'the other one lacks an entry that is committed').toBe(true);
  });

  it('does nothing on a node that does not lead', async () => {
    const [leader, follower] = await cast();
    const { term } = leader.node?.status() ?? {};
    follower.node?.stepDown();
    await cluster.run(2_000);
    expect(leader.node?.status()).toMatchObject({ role: 'leader', term });
  });

  it('leaves the cluster without a leader until the next election if no node can take over', async () => {
    const [leader, follower, other] = await cast();
    cluster.hub.cut.add(follower.id).add(other.id);
    leader.node?.stepDown();
    await cluster.run(100);
    expect(cluster.members.some(leads)).toBe(false);
    cluster.hub.heal();
    await cluster.elected();
  });
});

describe('a leader that is removed', () => {
  it('transfers leadership, so that the next leader takes over at once', async () => {
    const [leader] = await cast();
    const removed = leader.node?.changeMembership([{ type: 'remove', id: leader.id }]);
    await cluster.until(() => !leads(leader));
    expect(await timeUntil(() => cluster.leader !== undefined)).toBeLessThan(50);
    await expect(removed).resolves.toMatchObject({ outgoing: [], target: null });
    expect(cluster.leader).not.toBe(leader);
  });

  it('can be configured to step down without transferring leadership', async () => {
    const [leader] = await cast({ removedLeader: 'step-down' });
    const removed = leader.node?.changeMembership([{ type: 'remove', id: leader.id }]);
    await cluster.until(() => !leads(leader));
    expect(await timeUntil(() => cluster.leader !== undefined)).toBeGreaterThan(300);
    await expect(removed).resolves.toMatchObject({ outgoing: [], target: null });
  });
});

describe('a leadership transfer', () => {
  it('goes to the most up-to-date follower if no target is named', async () => {
    const [leader, follower, other] = await cast();
    cluster.hub.cut.add(other.id);
    for (const text of ['a', 'b', 'c']) await one(cluster, text, 2);
    const done = await cluster.finished(leader.node?.transferLeadership() ?? Promise.resolve(false));
    expect(done).toBe(true);
    await cluster.until(() => leads(follower));
  });

  it('has no effect if the target is the leader itself, a non-member or a learner', async () => {
    const [leader] = await cast();
    const learner = await cluster.add(nodeId('n4'));
    await cluster.change(leader, [{ type: 'add-learner', id: learner.id }]);
    for (const id of [leader.id, nodeId('stranger'), learner.id]) {
      const transferred = leader.node?.transferLeadership(id) ?? Promise.resolve(true);
      expect(await cluster.finished(transferred), id).toBe(false);
    }
    const after = await cluster.settled(cluster.propose(leader, 'x'));
    expect(after.outcome).toMatchObject({ ok: true });
  });

  it('answers every caller that requested the same target', async () => {
    const [leader, follower] = await cast();
    const both = Promise.all([
      leader.node?.transferLeadership(follower.id),
      leader.node?.transferLeadership(follower.id),
    ]);
    expect(await cluster.finished(both)).toEqual([true, true]);
    expect(transfers(leader), 'one hand-over, whoever asked for it').toEqual([`to ${follower.id}`, 'over']);
  });

  it('that replaces an earlier transfer does not report its result until it has finished', async () => {
    const [leader, follower, other] = await cast();
    cluster.hub.cut.add(follower.id);
    const first = leader.node?.transferLeadership(follower.id) ?? Promise.resolve(true);
    await cluster.run(5);
    const second = leader.node?.transferLeadership(other.id) ?? Promise.resolve(false);
    expect(await cluster.finished(second)).toBe(true);
    expect(leads(leader)).toBe(false);
    await first;
    expect(transfers(leader)).toEqual([`to ${follower.id}`, 'over', `to ${other.id}`, 'over']);
  });
});

describe('a forced campaign', () => {
  it('wins at once if the other nodes know that the leader is gone', async () => {
    const [leader, follower, other] = await cast();
    await cluster.crash(leader);
    follower.node?.forgetLeader();
    other.node?.forgetLeader();
    follower.node?.campaign();
    expect(await timeUntil(() => leads(follower))).toBeLessThan(50);
  });

  it('is ignored by nodes that have recently heard from a leader', async () => {
    const [leader, follower, other] = await cast();
    await cluster.crash(leader);
    follower.node?.campaign();
    await cluster.run(100);
    expect(leads(follower), 'the other one does not know yet that the leader is gone').toBe(false);
    expect(other.node?.status().term).toBeLessThan(follower.node?.status().term ?? 0);
    await cluster.elected();
  });

  it('does nothing on a leader, a learner or a non-member', async () => {
    const [leader] = await cast();
    const learner = await cluster.add(nodeId('n4'));
    const stranger = await cluster.add(nodeId('n5'));
    await cluster.change(leader, [{ type: 'add-learner', id: learner.id }]);
    const { term } = leader.node?.status() ?? {};
    for (const { node } of [leader, learner, stranger]) node?.campaign();
    await cluster.run(1_000);
    expect(leader.node?.status()).toMatchObject({ role: 'leader', term });
    for (const { node } of [learner, stranger]) expect(node?.metrics().campaigns).toBe(0);
  });
});

describe('forgetting the leader', () => {
  it('makes a follower refuse reads until it hears from a leader again', async () => {
    const [leader, follower] = await cast();
    follower.node?.forgetLeader();
    expect(follower.node?.status().leader).toBeNull();
    const reading = await cluster.settled(cluster.read(follower), 20);
    expect(reading.outcome).toMatchObject({ ok: false, error: { code: 'not_leader', leader: null } });
    await cluster.run(200);
    expect(follower.node?.status().leader, 'it was a mistake').toBe(leader.id);
    expect(leads(leader)).toBe(true);
  });

  it('does nothing on a leader', async () => {
    const [leader] = await cast();
    leader.node?.forgetLeader();
    expect(leader.node?.status()).toMatchObject({ role: 'leader', leader: leader.id });
  });

  it('does nothing if leases are used, because they depend on followers remembering their leader', async () => {
    const [leader, follower] = await cast({ leases: { maxClockDrift: 0.1 } });
    follower.node?.forgetLeader();
    expect(follower.node?.status().leader).toBe(leader.id);
  });
});

describe("excusing a peer's silence", () => {
  it('keeps followers from campaigning while the silent leader is excused', async () => {
    const [leader, follower, other] = await cast();
    for (const { node } of [follower, other]) node?.excuse(leader.id, 3_000);
    await cluster.crash(leader);
    const tookMs = await timeUntil(() => leads(follower) || leads(other));
    expect(tookMs).toBeGreaterThan(3_000);
    expect(tookMs).toBeLessThan(5_000);
  });

  it('keeps a leader in office despite silent followers, until the excuse is withdrawn', async () => {
    const [leader, follower, other] = await cast();
    leader.node?.excuse(follower.id, 60_000);
    for (const member of [follower, other]) await cluster.crash(member);
    await cluster.run(3_000);
    expect(leads(leader)).toBe(true);
    leader.node?.excuse(follower.id, 0);
    expect(await timeUntil(() => !leads(leader))).toBeLessThan(600);
  });

  it('does not delay the replacement of the leader if the excused peer is a follower', async () => {
    const [leader, follower, other] = await cast();
    follower.node?.excuse(other.id, 60_000);
    other.node?.excuse(follower.id, 60_000);
    await cluster.crash(leader);
    expect(await timeUntil(() => leads(follower) || leads(other))).toBeLessThan(2_000);
    expect(() => follower.node?.excuse(other.id, Infinity)).toThrow('expected 0 or more milliseconds');
  });
});
