import { describe, expect, it } from 'vitest';

import { configuration } from '../raft/configuration.ts';
import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import { VirtualClock } from '../testing/virtual-clock.ts';
import { MemoryLogStore } from '../testing/memory-log-store.ts';
import { MemorySnapshotStore } from '../testing/memory-snapshot-store.ts';
import { MemoryHub } from '../testing/memory-hub.ts';
import { SeededRandom } from '../system/seeded-random.ts';
import { raftConfigOf, tickMsOf } from '../node/settings.ts';
import { nodeId } from '../raft/types.ts';
import {
  deliver,
  fits,
  flush,
  forgetLeader,
  hold,
  release,
  stabilizeAmong,
  stabilizeWithout,
  textsOf,
} from '../testing/internal/scripting.ts';

/** A tick lasts 1 ms, the election timeout is at least 10 ticks, and a lease is one tick shorter than that. */
const LEASES = { electionTicks: 10, heartbeatTicks: 1, leaseMs: 9 };

function ask(cluster: ScriptedCluster, name: string, id: number, now: number): void {
  cluster.step(name, { type: 'read', id, now });
}

function tickAt(cluster: ScriptedCluster, now: number, ...ids: readonly string[]): void {
  for (const id of ids) cluster.step(id, { type: 'tick', now });
}

/** Three nodes led by n1. n3 has received nothing for a long time. n2 answered n1 at time 130, so n1 holds a lease. */
function leasedByN2(): ScriptedCluster {
  const cluster = new ScriptedCluster({ size: 3, limits: LEASES });
  forgetLeader(cluster, 'n1', 'n2', 'n3');
  cluster.elect('n1');
  for (let now = 100; now <= 130; now++) {
    tickAt(cluster, now, 'n1', 'n2', 'n3');
    stabilizeAmong(cluster, 'n1', 'n2');
  }
  return cluster;
}

/** Whether n1 answers a read at once, without sending a message to any peer. */
function readsAlone(cluster: ScriptedCluster, id: number, now: number): boolean {
  cluster.drop();
  ask(cluster, 'n1', id, now);
  const answered = cluster.node('n1').reads.some((read) => read.id === id);
  expect(cluster.network.length === 0).toBe(answered);
  return answered;
}

describe('thesis §6.4: reads that are confirmed by a round of heartbeats', () => {
  it('see every write that was acknowledged before they were requested, on any node', () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.elect('n1');
    cluster.tick('n1', 5);
    cluster.stabilize();
    cluster.propose('n1', 'x');
    stabilizeWithout(cluster, 'n3');
    // The command has been acknowledged to its client, but n3 has not received it.
    for (const name of ['n1', 'n2', 'n3']) cluster.step(name, { type: 'read', id: 1 });
    cluster.stabilize();
    for (const { reads } of cluster.nodes) expect(reads).toEqual([{ id: 1, index: 2 }]);
    cluster.tick('n1', 5);
    cluster.stabilize();
    expect(textsOf(cluster.node('n3'))).toEqual(['x']);
  });

  it('need only one round, with one message to each follower', () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.elect('n1');
    cluster.step('n1', { type: 'read', id: 1 });
    expect(cluster.network.filter(fits({ type: 'heartbeat-request' }))).toHaveLength(2);
    deliver(cluster, { to: 'n2', type: 'heartbeat-request' });
    deliver(cluster, { from: 'n2', to: 'n1' });
    expect(cluster.node('n1').reads).toHaveLength(1);
  });
});

describe('thesis §6.4.1: a lease for reads', () => {
  it('lets the leader answer reads without any message until it expires, and is counted from the start of its heartbeat round', () => {
    const cluster = leasedByN2();
    expect(readsAlone(cluster, 1, 130)).toBe(true);
    expect(readsAlone(cluster, 2, 138.9)).toBe(true);
    expect(readsAlone(cluster, 3, 139)).toBe(false);
    // The lease counts from the start of the round, so a late answer leaves less of it.
    tickAt(cluster, 140, 'n1');
    const late = hold(cluster, { to: 'n2', type: 'heartbeat-request' });
    cluster.drop();
    release(cluster, late);
    deliver(cluster, { to: 'n2' });
    deliver(cluster, { from: 'n2', to: 'n1' });
    expect(readsAlone(cluster, 4, 148.9)).toBe(true);
    expect(readsAlone(cluster, 5, 149)).toBe(false);
  });

  it('expires before another leader can be elected, even if the clocks drift as much as is allowed', () => {
    const drift = 0.1;
    const electionTimeoutMs = 500;
    const clock = new VirtualClock();
    const id = nodeId('n1');
    const options = {
      id,
      voters: [id],
      logStore: new MemoryLogStore(),
      snapshotStore: new MemorySnapshotStore(),
      transport: new MemoryHub(clock).transport(id),
      stateMachine: { apply: () => [], snapshot: () => new Uint8Array(0), restore: () => Promise.resolve() },
      clock,
      random: new SeededRandom(1),
      electionTimeoutMs,
      leases: { maxClockDrift: drift },
    };
    const { leaseMs, electionTicks } = raftConfigOf(options);
    const tickMs = tickMsOf({});
    // The worst case in real time: the leader's clock runs slow, the follower's clock runs fast, and the follower's
    // first tick comes at once.
    const leaseEnds = (leaseMs ?? Infinity) / (1 - drift);
    const followerVotes = ((electionTicks - 1) * tickMs) / (1 + drift);
    expect(leaseEnds).toBeLessThanOrEqual(followerVotes + 1e-9);
    expect(leaseEnds).toBeGreaterThan(electionTimeoutMs / 2);
  });

  it("relies on a follower's promise not to vote, which lasts for an election timeout of that follower's own ticks", () => {
    const cluster = leasedByN2();
    // At time 130, n2 promised not to vote. Its first tick may come at once. After nine ticks it still refuses to vote
    // for n3, and after ten it votes.
    tickAt(cluster, 131, ...Array<string>(9).fill('n2'));
    cluster.drop();
    cluster.step('n3', { type: 'campaign' });
    stabilizeAmong(cluster, 'n2', 'n3');
    expect(cluster.node('n3').view.role).toBe('candidate');
    expect(cluster.node('n2').view.term).toBe(1);
    tickAt(cluster, 140, 'n2');
    cluster.drop();
    cluster.step('n3', { type: 'campaign' });
    stabilizeAmong(cluster, 'n2', 'n3');
    expect(cluster.node('n3').view.role).toBe('leader');
    // By then, n1 no longer relies on the promise of n2.
    expect(readsAlone(cluster, 1, 140)).toBe(false);
  });

  it('stays safe if a follower restarts, because the follower still keeps its promise not to vote', () => {
    const cluster = leasedByN2();
    cluster.crash('n2');
    cluster.restart('n2');
    cluster.step('n3', { type: 'campaign' });
    stabilizeAmong(cluster, 'n2', 'n3');
    expect(cluster.node('n3').view.role).toBe('candidate');
    expect(readsAlone(cluster, 1, 131)).toBe(true);
    tickAt(cluster, 131, ...Array<string>(10).fill('n2'));
    cluster.drop();
    cluster.step('n3', { type: 'campaign' });
    stabilizeAmong(cluster, 'n2', 'n3');
    expect(cluster.node('n3').view.role).toBe('leader');
  });

  it('stays safe if a follower is told to forget the leader, because the follower still keeps its promise not to vote', () => {
    const cluster = leasedByN2();
    cluster.step('n2', { type: 'forget-leader' });
    cluster.step('n3', { type: 'campaign' });
    stabilizeAmong(cluster, 'n2', 'n3');
    expect(cluster.node('n3').view.role).toBe('candidate');
  });

  it('is given up once the leader has asked another node to campaign, in a transfer or when stepping down', () => {
    for (const type of ['transfer', 'step-down'] as const) {
      const cluster = leasedByN2();
      expect(readsAlone(cluster, 1, 131)).toBe(true);
      cluster.step('n1', type === 'transfer' ? { type, to: nodeId('n2') } : { type });
      expect(cluster.network.filter(fits({ type: 'timeout-now' }))).toHaveLength(1);
      deliver(cluster, { type: 'timeout-now' });
      stabilizeAmong(cluster, 'n2', 'n3');
      expect(cluster.node('n2').view).toMatchObject({ role: 'leader', commit: 2 });
      cluster.node('n1').reads.splice(0);
      ask(cluster, 'n1', 2, 131);
      expect(cluster.node('n1').reads).toEqual([]);
    }
  });

  it('does not begin until the new leader has committed an entry of its own term', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: LEASES });
    forgetLeader(cluster, 'n1', 'n2', 'n3');
    cluster.step('n1', { type: 'campaign' });
    cluster.stabilize(({ message }) => message.type !== 'append-request');
    tickAt(cluster, 100, 'n1');
    cluster.stabilize(({ message }) => message.type !== 'append-request');
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', commit: 0 });
    ask(cluster, 'n1', 1, 100);
    expect(cluster.node('n1').reads).toEqual([]);
  });

  it('is not needed for reads on a single node, even if no tick has told the node the time', () => {
    const cluster = new ScriptedCluster({ size: 1, limits: LEASES });
    forgetLeader(cluster, 'n1');
    cluster.stabilize();
    expect(cluster.node('n1').view.role).toBe('leader');
    cluster.step('n1', { type: 'read', id: 1 });
    cluster.step('n1', { type: 'read', id: 2, now: 5 });
    // A single node is its own majority, so both reads are confirmed without the lease.
    expect(cluster.node('n1').reads.map(({ id }) => id)).toEqual([1, 2]);
    expect(cluster.node('n1').view.configuration).toEqual(configuration([nodeId('n1')]));
  });

  // n2 has promised not to vote for any node, and that includes itself. If the `campaign` input made n2 start an
  // election at once, n1 could serve a stale read under its lease.
  it('stays safe if a follower is told to campaign at once', () => {
    const cluster = leasedByN2();
    cluster.step('n2', { type: 'campaign' });
    stabilizeAmong(cluster, 'n2', 'n3');
    const elsewhere = cluster.node('n2').view.commit;
    ask(cluster, 'n1', 1, 131);
    for (const { index } of cluster.node('n1').reads) expect(index).toBeGreaterThanOrEqual(elsewhere);
  });

  // A voter can learn the candidate's term before the vote request arrives. Here it learns the term from the refusal of
  // a pre-vote that it requested before it found its leader. The voter must still keep the promise not to vote that it
  // gave to the leader of the previous term.
  it('stays safe if a follower learns of a newer term after it has promised not to vote', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: LEASES });
    forgetLeader(cluster, 'n1', 'n2', 'n3');
    cluster.elect('n1');
    // n1 is cut off. n2 and n3 ask each other for pre-votes, and these requests are delayed.
    tickAt(cluster, 1, ...Array<string>(30).fill('n2'));
    const askedByN2 = hold(cluster, { from: 'n2', to: 'n3', type: 'pre-vote-request' }).slice(-1);
    tickAt(cluster, 1, ...Array<string>(30).fill('n3'));
    const askedByN3 = hold(cluster, { from: 'n3', to: 'n2', type: 'pre-vote-request' }).slice(-1);
    cluster.drop();
    release(cluster, askedByN3);
    deliver(cluster, { to: 'n2' });
    const granted = hold(cluster, { from: 'n2', to: 'n3', type: 'pre-vote-response' });
    // n1 is back, and n2 answers it.
    for (const now of [100, 101, 102]) {
      tickAt(cluster, now, 'n1');
      stabilizeAmong(cluster, 'n1', 'n2');
    }
    expect(readsAlone(cluster, 1, 103)).toBe(true);
    // n3 receives the pre-vote of n2 and campaigns in term 2. n2 learns of that term when n3 refuses its pre-vote
    // request.
    release(cluster, granted);
    deliver(cluster, { to: 'n3' });
    flush(cluster, 'n3');
    const votes = hold(cluster, { from: 'n3', to: 'n2', type: 'vote-request' });
    cluster.drop();
    release(cluster, askedByN2);
    deliver(cluster, { to: 'n3' });
    deliver(cluster, { from: 'n3', to: 'n2', type: 'pre-vote-response' });
    expect(cluster.node('n2').view).toMatchObject({ term: 2, votedFor: null });
    release(cluster, votes);
    stabilizeAmong(cluster, 'n2', 'n3');
    const elsewhere = cluster.node('n3').view.commit;
    cluster.node('n1').reads.splice(0);
    ask(cluster, 'n1', 2, 103);
    for (const { index } of cluster.node('n1').reads) expect(index).toBeGreaterThanOrEqual(elsewhere);
  });
});
