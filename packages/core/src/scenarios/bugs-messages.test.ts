import { describe, expect, it } from 'vitest';

import type { AppendRejected, Message } from '../raft/message.ts';
import type { PeerView } from '../raft/raft.ts';
import { logIndex, term } from '../raft/types.ts';
import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import {
  at,
  deliver,
  diskOf,
  fits,
  flush,
  forgetLeader,
  hear,
  hold,
  only,
  release,
  stabilizeAmong,
  stabilizeWithout,
  termsOf,
  textsOf,
} from '../testing/internal/scripting.ts';
import { SeededRandom } from '../system/seeded-random.ts';

function peer(cluster: ScriptedCluster, leader: string, id: string): PeerView | undefined {
  return cluster.node(leader).view.peers.find((candidate) => candidate.id === id);
}

function rejected(previous: number, hint: number): AppendRejected {
  const at1 = at(hint, hint === 0 ? 0 : 1);
  return { type: 'append-rejected', term: term(1), previous: logIndex(previous), hint: at1, round: 0 };
}

describe('openraft: late messages', () => {
  it('openraft cecb5de8: an acknowledgement of entries that have since been replaced does not count for the new entries', () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.elect('n1');
    cluster.propose('n1', 'lost');
    deliver(cluster, { to: 'n2', type: 'append-request' });
    flush(cluster, 'n2');
    const late = hold(cluster, { from: 'n2', to: 'n1' });
    cluster.crash('n1');
    cluster.drop();
    // n1 lost the entry in its crash, n3 never had it, and n2 is not asked.
    cluster.restart('n1');
    expect([cluster.node('n1').view.last, cluster.node('n2').view.last]).toEqual([1, 2]);
    forgetLeader(cluster, 'n1', 'n3');
    cluster.step('n3', { type: 'campaign' });
    stabilizeAmong(cluster, 'n1', 'n3');
    cluster.propose('n3', 'kept');
    stabilizeAmong(cluster, 'n1', 'n3');
    expect(cluster.node('n1').view).toMatchObject({ commit: 2, last: 3 });
    // n1 leads again, in term 3. The acknowledgement that n2 sent to it in term 1 must not count.
    forgetLeader(cluster, 'n1', 'n3');
    cluster.step('n1', { type: 'campaign' });
    stabilizeAmong(cluster, 'n1', 'n3');
    cluster.propose('n1', 'a');
    cluster.drop();
    flush(cluster, 'n1');
    const before = cluster.node('n1').view;
    release(cluster, late);
    cluster.deliver();
    expect(cluster.node('n1').view).toEqual(before);
    expect(peer(cluster, 'n1', 'n2')?.match).toBe(0);
  });

  it("openraft fbbf37b1: a late rejection does not lower the follower's match index", () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.elect('n1');
    cluster.propose('n1', 'a', 'b', 'c');
    cluster.stabilize();
    hear(cluster, 'n1', 'n2', rejected(3, 0));
    expect(peer(cluster, 'n1', 'n2')).toMatchObject({ match: 4, next: 5, state: 'replicate' });
    expect(cluster.network).toEqual([]);
    // A plausible rejection makes the leader probe again. The probe goes no further back than the entries that the
    // follower is known to hold.
    cluster.propose('n1', 'd');
    cluster.drop();
    hear(cluster, 'n1', 'n2', rejected(5, 0));
    expect(peer(cluster, 'n1', 'n2')).toMatchObject({ match: 4, next: 5 });
    cluster.stabilize();
    cluster.tick('n1', 5);
    cluster.stabilize();
    expect(cluster.nodes.map(({ view }) => view.commit)).toEqual([5, 5, 5]);
  });

  it('openraft#1500: a heartbeat makes a lagging follower neither commit nor remove any entries', () => {
    const cluster = new ScriptedCluster({ size: 3, disks: { n3: diskOf([1, 1, 1], 1) } });
    cluster.step('n1', { type: 'campaign' });
    cluster.step('n1', { type: 'campaign' });
    cluster.stabilize(({ to, message }) => to !== 'n3' || message.type !== 'append-request');
    cluster.propose('n1', 'a', 'b', 'c', 'd');
    stabilizeWithout(cluster, 'n3');
    expect(cluster.node('n1').view).toMatchObject({ term: 2, commit: 5 });
    cluster.tick('n1', 5);
    deliver(cluster, { to: 'n3', type: 'heartbeat-request' });
    expect(cluster.node('n3').view).toMatchObject({ term: 2, commit: 0, last: 3, leader: 'n1' });
    // n3 ignores a heartbeat whose commit index is beyond the end of n3's log.
    const beyond = { type: 'heartbeat-request', term: term(2), commit: logIndex(4), round: 0 } as const;
    const effects = hear(cluster, 'n3', 'n1', beyond);
    expect(only(effects, 'ignored')).toEqual([{ type: 'ignored', from: 'n1', reason: 'beyond_log' }]);
    expect(termsOf(cluster, 'n3')).toEqual([1, 1, 1]);
    cluster.stabilize();
    expect(cluster.node('n3').view).toMatchObject({ last: 5, commit: 5 });
  });

  it('openraft#1960: all completed writes count, even if their completions are reported out of order, or only the last is reported', () => {
    const cluster = new ScriptedCluster({ size: 1 });
    const sequences: number[] = [];
    const write = (command: string): void => {
      for (const { sequence } of only(cluster.propose('n1', command), 'persist')) sequences.push(sequence);
    };
    cluster.elect('n1');
    for (const command of ['a', 'b', 'c']) write(command);
    const [first = 0, second = 0, third = 0] = sequences;
    cluster.step('n1', { type: 'persisted', sequence: second });
    expect(cluster.node('n1').view).toMatchObject({ durable: 3, commit: 3 });
    cluster.step('n1', { type: 'persisted', sequence: first });
    expect(cluster.node('n1').view).toMatchObject({ durable: 3, commit: 3 });
    cluster.step('n1', { type: 'persisted', sequence: third });
    expect(cluster.node('n1').view).toMatchObject({ durable: 4, commit: 4 });
  });

  it('openraft 511f33c7: late answers to a finished pre-vote affect neither the winner nor any other node', () => {
    const cluster = new ScriptedCluster({ size: 5 });
    cluster.tick('n1', 60);
    cluster.stabilize(({ message }) => message.type === 'pre-vote-request');
    const grants = cluster.nodes.slice(1).map(({ id }) => {
      return { from: id, message: { type: 'pre-vote-response', term: term(1), granted: true } as const };
    });
    cluster.elect('n1');
    const before = cluster.node('n1').view;
    for (const { from, message } of grants) hear(cluster, 'n1', from, message);
    for (const { from, message } of grants) hear(cluster, 'n1', from, { ...message, granted: false });
    expect(cluster.node('n1').view).toEqual(before);
    for (const { from, message } of grants) hear(cluster, 'n2', from, { ...message, term: term(2) });
    expect(cluster.node('n2').view).toMatchObject({ role: 'follower', term: 1, leader: 'n1' });
    // n3 is in term 2 and asks for pre-votes for term 3. Pre-votes that were granted for term 2 must not count.
    hear(cluster, 'n3', 'n1', { type: 'vote-response', term: term(2), granted: false });
    forgetLeader(cluster, 'n3');
    expect(cluster.node('n3').view).toMatchObject({ role: 'pre-candidate', term: 2 });
    for (const { from, message } of grants) hear(cluster, 'n3', from, { ...message, term: term(2) });
    expect(cluster.node('n3').view).toMatchObject({ role: 'pre-candidate', term: 2 });
  });
});

describe('etcd: late and lost messages', () => {
  it('etcd async_storage_writes_append_aba_race: a write that completes late does not make the entries that replaced its entries count as durable', () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.elect('n1');
    cluster.propose('n1', 'of n1');
    deliver(cluster, { to: 'n2', type: 'append-request' });
    expect(cluster.node('n2').pendingWrites).toBe(1);
    cluster.drop();
    // n3 leads term 2 and replaces entry 2 on n2, while n2 is still writing the old entry 2.
    forgetLeader(cluster, 'n1', 'n2', 'n3');
    cluster.step('n1', { type: 'step-down' });
    forgetLeader(cluster, 'n1');
    cluster.crash('n1');
    cluster.restart('n1');
    forgetLeader(cluster, 'n1');
    cluster.step('n3', { type: 'campaign' });
    stabilizeAmong(cluster, 'n1', 'n3');
    expect(cluster.node('n3').view).toMatchObject({ role: 'leader', term: 2 });
    cluster.tick('n3', 5);
    const toN2 = fits({ from: 'n3', to: 'n2' });
    const fromN2 = fits({ from: 'n2', to: 'n3' });
    while (cluster.network.some((envelope) => toN2(envelope) || fromN2(envelope)))
      deliver(cluster, cluster.network.some(toN2) ? { from: 'n3', to: 'n2' } : { from: 'n2', to: 'n3' });
    expect(termsOf(cluster, 'n2')).toEqual([1, 2]);
    expect(cluster.node('n2').pendingWrites).toBeGreaterThan(1);
    cluster.completeWrite('n2');
    // The old entry 2 is on the disk; the new one is not.
    expect(cluster.node('n2').disk.entries.map((entry) => entry.term)).toEqual([1, 1]);
    expect(cluster.node('n2').view.durable).toBe(1);
    expect(cluster.network.filter(fits({ to: 'n3', type: 'append-accepted' }))).toEqual([]);
    flush(cluster, 'n2');
    expect(cluster.node('n2').view.durable).toBe(2);
    deliver(cluster, { to: 'n3', type: 'append-accepted' });
    expect(peer(cluster, 'n3', 'n2')?.match).toBe(2);
  });

  it('etcd 76f1249: a follower answers an append that begins in the compacted part of its log with its commit index', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: { keepEntries: 0, keepEntriesForSlow: 0 } });
    cluster.elect('n1');
    cluster.propose('n1', 'a', 'b', 'c', 'd');
    cluster.stabilize();
    cluster.tick('n1', 5);
    cluster.stabilize();
    cluster.node('n2').snapshot();
    cluster.propose('n1', 'e', 'f');
    cluster.stabilize();
    const append: Message = {
      type: 'append-request',
      term: term(1),
      previous: at(2, 1),
      entries: diskOf([1, 1, 1, 1], 1).entries.slice(2),
      commit: logIndex(4),
      round: 0,
    };
    const [answer] = only(hear(cluster, 'n2', 'n1', append), 'send');
    expect(answer?.message).toMatchObject({ type: 'append-accepted', match: 5 });
    expect(cluster.node('n2').view).toMatchObject({ firstStored: 6, last: 7, commit: 5 });
  });

  it('etcd 0c22de0: the leader sends a snapshot if a rejection points into the compacted part of its log', () => {
    const limits = { keepEntries: 0, keepEntriesForSlow: 0 };
    const cluster = new ScriptedCluster({ size: 3, limits });
    cluster.elect('n1');
    cluster.crash('n3');
    cluster.propose('n1', 'a', 'b', 'c');
    stabilizeWithout(cluster, 'n3');
    cluster.node('n1').snapshot();
    cluster.restart('n3');
    cluster.tick('n1', 5);
    cluster.stabilize(({ from, message }) => from !== 'n3' || message.type !== 'append-rejected');
    cluster.tick('n1', 5);
    deliver(cluster, { to: 'n3', type: 'heartbeat-request' });
    deliver(cluster, { from: 'n3', to: 'n1' });
    deliver(cluster, { to: 'n3', type: 'append-request' });
    deliver(cluster, { from: 'n3', type: 'append-rejected' });
    expect(cluster.node('n1').snapshotRequests).toEqual([{ to: 'n3', term: 1 }]);
    cluster.stabilize();
    expect(textsOf(cluster.node('n3'))).toEqual(['a', 'b', 'c']);
  });

  it("etcd-io/raft#149, raft-rs#557: a follower's next index is always greater than its match index", () => {
    for (let seed = 1; seed <= 8; seed++) {
      const random = new SeededRandom(seed);
      const cluster = new ScriptedCluster({ size: 3, limits: { maxAppendBytes: 1 } });
      cluster.elect('n1');
      for (let count = 0; count < 100; count++) {
        const dice = random.below(10);
        if (dice < 2) cluster.propose('n1', 'x');
        else if (dice < 4) cluster.step('n1', { type: 'unreachable', peer: cluster.node('n2').id });
        else if (dice < 5) hear(cluster, 'n1', 'n2', rejected(random.below(30), random.below(30)));
        else if (dice < 6) cluster.drop(() => random.chance(0.5));
        else if (dice < 7) release(cluster, cluster.network.slice(0, 1));
        else if (dice < 8) cluster.tick('n1');
        else cluster.deliver(random.below(cluster.network.length + 1));
        for (const { id } of cluster.nodes) flush(cluster, id);
        for (const { match, next } of cluster.node('n1').view.peers) expect(next).toBeGreaterThan(match);
      }
    }
  });

  it('etcd e419ba5: lost appends do not permanently shrink the window of bytes in flight to a follower', () => {
    const limits = { maxInflightBytes: 8, maxAppendBytes: 4 };
    const cluster = new ScriptedCluster({ size: 3, limits });
    cluster.elect('n1');
    for (let count = 0; count < 20; count++) {
      cluster.propose('n1', 'four', 'four', 'four');
      expect(cluster.network.filter(fits({ to: 'n2', type: 'append-request' }))).toHaveLength(2);
      cluster.drop(fits({ to: 'n2' }));
      cluster.step('n1', { type: 'unreachable', peer: cluster.node('n2').id });
      cluster.stabilize();
      cluster.tick('n1', 5);
      cluster.stabilize();
    }
    expect(peer(cluster, 'n1', 'n2')).toMatchObject({ state: 'replicate', match: 61 });
  });

  it('etcd#14633: if all appends in a full window are lost, the leader notices at the next heartbeat response', () => {
    const limits = { maxInflightAppends: 2, maxAppendBytes: 1 };
    const cluster = new ScriptedCluster({ size: 3, limits });
    cluster.elect('n1');
    cluster.propose('n1', 'a', 'b', 'c', 'd');
    cluster.drop(fits({ to: 'n2' }));
    cluster.stabilize();
    expect(peer(cluster, 'n1', 'n2')).toMatchObject({ state: 'replicate', match: 1, next: 4 });
    cluster.tick('n1', 5);
    cluster.stabilize();
    expect(peer(cluster, 'n1', 'n2')).toMatchObject({ state: 'replicate', match: 5 });
  });
});

describe('raft-rs', () => {
  it('raft-rs#561: a leader that applied entries before they were on its disk applies no uncommitted entry after it becomes a follower', () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.elect('n1');
    cluster.propose('n1', 'committed');
    cluster.drop(fits({ to: 'n1' }));
    deliver(cluster, { type: 'append-request' });
    for (const name of ['n2', 'n3']) flush(cluster, name);
    deliver(cluster, { to: 'n1', type: 'append-accepted' });
    expect(cluster.node('n1').view).toMatchObject({ commit: 2, durable: 1 });
    expect(textsOf(cluster.node('n1'))).toEqual(['committed']);
    cluster.propose('n1', 'lost');
    cluster.drop();
    cluster.step('n1', { type: 'step-down' });
    cluster.drop();
    forgetLeader(cluster, 'n2', 'n3');
    cluster.step('n2', { type: 'campaign' });
    stabilizeAmong(cluster, 'n2', 'n3');
    expect(cluster.node('n2').view).toMatchObject({ role: 'leader', commit: 3 });
    // n1, none of whose writes has ended yet, learns of the new leader and of its commit index.
    cluster.tick('n2', 5);
    deliver(cluster, { to: 'n1', type: 'heartbeat-request' });
    expect(cluster.node('n1').view).toMatchObject({ role: 'follower', term: 2, commit: 2, last: 3 });
    expect(textsOf(cluster.node('n1'))).toEqual(['committed']);
    cluster.stabilize();
    cluster.propose('n2', 'next');
    cluster.stabilize();
    cluster.tick('n2', 5);
    cluster.stabilize();
    expect(textsOf(cluster.node('n1'))).toEqual(['committed', 'next']);
  });
});
