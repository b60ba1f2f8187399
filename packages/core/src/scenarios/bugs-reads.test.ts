import { describe, expect, it } from 'vitest';

import type { Effect } from '../raft/effect.ts';
import type { ReadRequest } from '../raft/message.ts';
import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import {
  change,
  deliver,
  fits,
  flush,
  forgetLeader,
  hold,
  names,
  only,
  release,
  stabilizeAmong,
  stabilizeWithout,
} from '../testing/internal/scripting.ts';

function ask(cluster: ScriptedCluster, name: string, id: number, now?: number): Effect[] {
  return cluster.step(name, { type: 'read', id, ...(now === undefined ? {} : { now }) });
}

/** Three nodes, n1 leads, and every node knows that its first entry is committed. */
function ledByN1(limits = {}): ScriptedCluster {
  const cluster = new ScriptedCluster({ size: 3, limits });
  cluster.elect('n1');
  cluster.tick('n1', 5);
  cluster.stabilize();
  return cluster;
}

/** n2 takes over from n1 without n1 noticing, and commits a command. */
function replaceN1(cluster: ScriptedCluster): void {
  forgetLeader(cluster, 'n2', 'n3');
  cluster.step('n2', { type: 'campaign' });
  stabilizeAmong(cluster, 'n2', 'n3');
  cluster.propose('n2', 'new');
  stabilizeAmong(cluster, 'n2', 'n3');
  expect(cluster.node('n2').view).toMatchObject({ role: 'leader', commit: 3 });
}

describe('etcd: confirmations of reads', () => {
  it('etcd#20418: a late acknowledgement of an earlier round does not confirm a newer read', () => {
    const cluster = ledByN1();
    ask(cluster, 'n1', 1);
    deliver(cluster, { to: 'n2', type: 'heartbeat-request' });
    const late = hold(cluster, { from: 'n2', to: 'n1' });
    cluster.drop();
    replaceN1(cluster);
    ask(cluster, 'n1', 2);
    cluster.drop();
    release(cluster, late);
    cluster.deliver();
    // The first read began before the new leader wrote anything, and the second read began afterwards.
    expect(cluster.node('n1').reads).toEqual([{ id: 1, index: 1 }]);
    cluster.tick('n1', 25);
    expect(cluster.node('n1').reads).toHaveLength(1);
    expect(cluster.node('n1').view.role).toBe('follower');
  });

  it('etcd#20418: a retried read request gets a new id, and answers to earlier requests do not confirm a later read', () => {
    const cluster = ledByN1();
    ask(cluster, 'n2', 7);
    stabilizeAmong(cluster, 'n1', 'n2', 'n3');
    expect(cluster.node('n2').reads.splice(0)).toEqual([{ id: 7, index: 1 }]);

    ask(cluster, 'n2', 8);
    const first = requestOf(cluster);
    cluster.stabilize(({ message }) => message.type !== 'read-response');
    cluster.tick('n2', 10);
    const second = requestOf(cluster);
    expect(second.id).toBeGreaterThan(first.id);
    expect(second.incarnation).toBe(first.incarnation);
    cluster.propose('n1', 'x');
    cluster.drop(fits({ type: 'read-request' }));
    stabilizeWithout(cluster, 'n2');
    const { term } = first;
    const stale = { type: 'read-response', term, incarnation: first.incarnation, index: 1 } as const;
    receiveAtN2(cluster, { ...stale, id: first.id });
    // Read 8 began before the first request was sent, so the answer to that request still counts. With a distant
    // leader, every answer arrives only after a retry.
    expect(cluster.node('n2').reads.splice(0)).toEqual([{ id: 8, index: 1 }]);
    ask(cluster, 'n2', 9);
    const third = requestOf(cluster);
    for (const { id } of [first, second]) receiveAtN2(cluster, { ...stale, id });
    expect(cluster.node('n2').reads).toEqual([]);
    receiveAtN2(cluster, { ...stale, id: third.id, index: 2 });
    expect(cluster.node('n2').reads).toEqual([{ id: 9, index: 2 }]);
  });

  it('etcd#20418: a restarted node ignores the answer to a read that it requested before the restart', () => {
    const cluster = ledByN1();
    ask(cluster, 'n2', 1);
    const before = requestOf(cluster);
    cluster.stabilize(({ message }) => message.type !== 'read-response');
    cluster.crash('n2');
    cluster.restart('n2');
    cluster.tick('n1', 5);
    cluster.stabilize();
    ask(cluster, 'n2', 1);
    const after = requestOf(cluster);
    expect(after.id).toBe(before.id);
    cluster.drop();
    const { term, incarnation, id } = before;
    receiveAtN2(cluster, { type: 'read-response', term, incarnation, id, index: 1 });
    expect(cluster.node('n2').reads).toEqual([]);
  });

  it('etcd#20418: an acknowledgement from an earlier term of the same leader confirms no read', () => {
    const cluster = ledByN1();
    ask(cluster, 'n1', 1);
    deliver(cluster, { to: 'n2', type: 'heartbeat-request' });
    const late = hold(cluster, { from: 'n2', to: 'n1' });
    expect(late[0]?.message).toMatchObject({ type: 'heartbeat-response', round: 1 });
    cluster.drop();
    cluster.step('n1', { type: 'step-down' });
    cluster.drop();
    forgetLeader(cluster, 'n2', 'n3');
    cluster.elect('n1');
    ask(cluster, 'n1', 2);
    cluster.drop();
    release(cluster, late);
    cluster.deliver();
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', term: 2 });
    expect(cluster.node('n1').reads).toEqual([]);
  });

  it('etcd#7331, TiKV#6340, RedisRaft#18: a new leader answers no read until it has committed an entry of its own term', () => {
    const cluster = ledByN1();
    cluster.propose('n1', 'x');
    stabilizeWithout(cluster, 'n3');
    cluster.crash('n1');
    forgetLeader(cluster, 'n2', 'n3');
    cluster.step('n2', { type: 'campaign' });
    stabilizeWithoutAppends(cluster);
    const { view } = cluster.node('n2');
    // `x` was acknowledged to its client, but the new leader does not know yet that `x` is committed.
    expect(view).toMatchObject({ role: 'leader', commit: 1, last: 3 });
    cluster.tick('n2', 5);
    stabilizeWithoutAppends(cluster);
    ask(cluster, 'n2', 1);
    ask(cluster, 'n3', 1);
    cluster.tick('n2', 5);
    stabilizeWithoutAppends(cluster);
    expect([cluster.node('n2').reads, cluster.node('n3').reads]).toEqual([[], []]);
    cluster.tick('n2', 5);
    cluster.stabilize();
    expect(cluster.node('n2').reads).toEqual([{ id: 1, index: 3 }]);
    expect(cluster.node('n3').reads).toEqual([{ id: 1, index: 3 }]);
  });
});

function requestOf(cluster: ScriptedCluster): ReadRequest {
  const message = cluster.network.findLast(fits({ from: 'n2', type: 'read-request' }))?.message;
  if (message?.type !== 'read-request') throw new Error('n2 asked for nothing');
  return message;
}

function receiveAtN2(cluster: ScriptedCluster, message: object): void {
  cluster.step('n2', { type: 'receive', from: cluster.node('n1').id, message: message as ReadRequest });
}

function stabilizeWithoutAppends(cluster: ScriptedCluster): void {
  cluster.stabilize(({ message }) => message.type !== 'append-request');
}

describe('other implementations: confirmations of reads', () => {
  it('TiKV#7971, #10347: each read keeps its own index, and is confirmed only by a round that began after the read was requested', () => {
    const cluster = ledByN1();
    ask(cluster, 'n1', 1);
    const firstRound = hold(cluster, { to: 'n2', type: 'heartbeat-request' });
    cluster.drop();
    cluster.propose('n1', 'x');
    deliver(cluster, { to: 'n3', type: 'append-request' });
    flush(cluster, 'n1');
    flush(cluster, 'n3');
    deliver(cluster, { from: 'n3', to: 'n1' });
    expect(cluster.node('n1').view.commit).toBe(2);
    ask(cluster, 'n1', 2);
    cluster.tick('n1');
    const secondRound = hold(cluster, { to: 'n2', type: 'heartbeat-request' });
    cluster.drop();
    release(cluster, firstRound);
    deliver(cluster, { to: 'n2' });
    deliver(cluster, { from: 'n2', to: 'n1' });
    expect(cluster.node('n1').reads.splice(0)).toEqual([{ id: 1, index: 1 }]);
    ask(cluster, 'n1', 3);
    cluster.drop();
    release(cluster, secondRound);
    deliver(cluster, { to: 'n2' });
    deliver(cluster, { from: 'n2', to: 'n1', type: 'heartbeat-response' });
    expect(cluster.node('n1').reads).toEqual([{ id: 2, index: 2 }]);
  });

  it('TiKV#4688, openraft#1747: a leader answers no read from its lease while a leadership transfer is in progress', () => {
    const cluster = withLease();
    ask(cluster, 'n1', 1, 101);
    expect(cluster.node('n1').reads.splice(0)).toEqual([{ id: 1, index: 1 }]);
    // n2 lacks an entry, so it is not asked to campaign yet.
    cluster.propose('n1', 'x');
    cluster.drop();
    flush(cluster, 'n1');
    cluster.step('n1', { type: 'transfer', to: cluster.node('n2').id });
    expect(cluster.network.some(fits({ type: 'timeout-now' }))).toBe(false);
    ask(cluster, 'n1', 2, 102);
    expect(cluster.node('n1').reads).toEqual([]);
    expect(cluster.network.filter(fits({ type: 'heartbeat-request' }))).toHaveLength(2);
  });

  it('openraft#1749: a leader does not use its lease again after a failed transfer, because the target may still win', () => {
    const cluster = withLease();
    cluster.step('n1', { type: 'transfer', to: cluster.node('n2').id });
    const late = hold(cluster, { type: 'timeout-now' });
    for (let now = 101; now < 140; now++) {
      cluster.step('n1', { type: 'tick', now });
      cluster.stabilize();
    }
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', transferTo: null });
    release(cluster, late);
    deliver(cluster, { to: 'n2' });
    stabilizeAmong(cluster, 'n2', 'n3');
    expect(cluster.node('n2').view).toMatchObject({ role: 'leader', commit: 2 });
    // n1 had an answer from every peer a millisecond ago.
    ask(cluster, 'n1', 1, 140);
    expect(cluster.node('n1').reads).toEqual([]);
  });

  it('openraft#1747: heartbeat rounds for reads do not keep the other nodes from electing the target of a transfer', () => {
    const cluster = ledByN1();
    cluster.step('n1', { type: 'transfer', to: cluster.node('n2').id });
    const asked = hold(cluster, { type: 'timeout-now' });
    ask(cluster, 'n1', 1);
    deliver(cluster, { to: 'n3', type: 'heartbeat-request' });
    release(cluster, asked);
    ask(cluster, 'n1', 2);
    deliver(cluster, { to: 'n3', type: 'heartbeat-request' });
    cluster.drop(fits({ to: 'n1' }));
    deliver(cluster, { to: 'n2', type: 'timeout-now' });
    stabilizeAmong(cluster, 'n2', 'n3');
    expect(cluster.node('n2').view.role).toBe('leader');
    expect(cluster.node('n1').reads).toEqual([]);
  });

  it('hashicorp/raft#359, d-engine#381: a leader that no peer confirms answers no reads, and eventually refuses them', () => {
    const cluster = ledByN1({ electionTicks: 10 });
    const refusals: Effect[] = [];
    for (let id = 1; id <= 30; id++) {
      ask(cluster, 'n1', id);
      refusals.push(...only(cluster.step('n1', { type: 'tick' }), 'reads-refused'));
      cluster.drop();
    }
    expect(cluster.node('n1').reads).toEqual([]);
    expect(refusals).toEqual([{ type: 'reads-refused', id: Number.MAX_SAFE_INTEGER, leader: null }]);
  });

  it('async-raft: a read in a joint configuration needs a majority of each half, not just a majority of all voters together', () => {
    const cluster = new ScriptedCluster({ size: 3, spares: 2 });
    cluster.elect('n1');
    change(cluster, 'n1', '+n4', '+n5', '-n2', '-n3');
    // The joint configuration is in effect on the leader as soon as it is in the leader's log. No other node has
    // received it.
    cluster.stabilize(
      ({ message }) => message.type !== 'append-request' || message.entries.every(({ index }) => index < 3),
    );
    const { configuration: current } = cluster.node('n1').view;
    expect([current.voters, current.outgoing]).toEqual([names('n1', 'n4', 'n5'), names('n1', 'n2', 'n3')]);
    ask(cluster, 'n1', 1);
    deliver(cluster, { to: 'n2', type: 'heartbeat-request' });
    deliver(cluster, { to: 'n3', type: 'heartbeat-request' });
    deliver(cluster, { from: 'n2', type: 'heartbeat-response' });
    deliver(cluster, { from: 'n3', type: 'heartbeat-response' });
    expect(cluster.node('n1').reads).toEqual([]);
    deliver(cluster, { to: 'n5', type: 'heartbeat-request' });
    deliver(cluster, { from: 'n5', type: 'heartbeat-response' });
    expect(cluster.node('n1').reads).toHaveLength(1);
  });
});

/** Three nodes. n1 leads, and holds a lease that began at time 100 and was confirmed by every peer. */
function withLease(): ScriptedCluster {
  const limits = { electionTicks: 10, heartbeatTicks: 1, leaseMs: 8 };
  const cluster = new ScriptedCluster({ size: 3, limits });
  forgetLeader(cluster, 'n1', 'n2', 'n3');
  cluster.elect('n1');
  cluster.step('n1', { type: 'tick', now: 100 });
  cluster.stabilize();
  return cluster;
}
