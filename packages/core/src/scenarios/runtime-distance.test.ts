import { afterEach, describe, expect, it } from 'vitest';

import type { NodeOptions, ReadOutcome } from '../node/types.ts';
import type { Transport } from '../ports/transport.ts';
import type { Message } from '../raft/message.ts';
import type { NodeId } from '../raft/types.ts';
import { RunningCluster, type RunningMember } from '../testing/internal/running-cluster.ts';

const ROUND_TRIP_MS = 200;
/** The hub's own delays, and the steps in which the cluster's time advances. */
const SLACK_MS = 25;

interface Site {
  readonly size?: number;
  readonly roundTripMs?: number;
  /** A member that runs a release without early commits. */
  readonly old?: string;
  readonly options?: Partial<NodeOptions<string>>;
}

let cluster: RunningCluster;
let sent: Message[];
let isLost: (from: NodeId, message: Message) => boolean;
let roundTripMs: number;
afterEach(() => cluster.stop());

function delayed(id: NodeId, inner: Transport, old: string | undefined): Transport {
  return {
    start: (handler) => inner.start(handler),
    send(to, message) {
      sent.push(message);
      if (!isLost(id, message)) cluster.clock.schedule(roundTripMs / 2, () => inner.send(to, message));
    },
    canSend: (to) => to !== old,
    sendSnapshot: (to, offer, read) => inner.sendSnapshot(to, offer, read),
    setPeers: (peers) => inner.setPeers(peers),
    peerFacts: (peer) => inner.peerFacts(peer),
    close: () => inner.close(),
  };
}

async function run(ms: number): Promise<void> {
  const end = cluster.clock.monotonicNow() + ms;
  await cluster.until(() => cluster.clock.monotonicNow() >= end);
}

/** Starts a cluster that n1 leads, and gives the leader time to measure its distances. */
async function start(site: Site = {}): Promise<readonly [RunningMember, RunningMember, RunningMember]> {
  [sent, isLost, roundTripMs] = [[], () => false, site.roundTripMs ?? ROUND_TRIP_MS];
  cluster = new RunningCluster(site.size ?? 3, {
    options: { forwardProposals: true, electionTimeoutMs: 2_000, ...site.options },
    transport: (id, inner) => delayed(id, inner, site.old),
  });
  await cluster.start();
  await run(site.options?.leases === undefined ? 0 : 1_990);
  cluster.member('n1').node.campaign();
  const leader = await cluster.leader();
  await run(3_000);
  const [follower, other] = cluster.members.filter((member) => member !== leader);
  if (follower === undefined || other === undefined) throw new Error('there are no two followers');
  return [leader, follower, other];
}

async function durationOf(act: () => Promise<unknown>): Promise<number> {
  const since = cluster.clock.monotonicNow();
  await act();
  return cluster.clock.monotonicNow() - since;
}

function write(member: RunningMember, text: string): Promise<number> {
  return durationOf(async () => expect(await cluster.propose(member, text)).toMatchObject({ ok: true }));
}

async function watch({ node }: RunningMember): Promise<void> {
  node.awaitsCommits = () => true;
  await run(2 * ROUND_TRIP_MS);
}

/** The time until a follower with a watch applies what is proposed to the leader just after a heartbeat. */
async function untilSeen(leader: RunningMember, follower: RunningMember): Promise<number> {
  await watch(follower);
  const before = sent.length;
  await cluster.until(() => sent.slice(before).some(({ type }) => type === 'heartbeat-request'));
  leader.node.propose(new TextEncoder().encode('x'), () => undefined);
  return await durationOf(() => cluster.until(() => follower.machine.text === 'x'));
}

function countOf(wanted: Message['type']): number {
  return sent.filter(({ type }) => type === wanted).length;
}

describe('a distant follower', () => {
  it('answers a write after one round trip', async () => {
    const [, follower] = await start();
    expect(await write(follower, 'x')).toBeLessThan(ROUND_TRIP_MS + SLACK_MS);
  });

  it("applies the leader's write after half a round trip", async () => {
    const [leader, follower] = await start();
    expect(await untilSeen(leader, follower)).toBeLessThan(ROUND_TRIP_MS / 2 + SLACK_MS);
  });

  it('answers a read after one round trip, while the leader is written to', async () => {
    const [leader, follower, other] = await start();
    await watch(other);
    const reading = durationOf(() => cluster.read(follower));
    cluster.clock.schedule(ROUND_TRIP_MS / 2 - 10, () =>
      leader.node.propose(Uint8Array.of(120), () => undefined),
    );
    expect(await reading).toBeLessThan(ROUND_TRIP_MS + SLACK_MS);
    expect(follower.machine.text).toBe('x');
  });

  it('acknowledges no write that a later read at another member misses', async () => {
    const [leader, follower, other] = await start();
    isLost = (_, { type }) => type === 'append-accepted';
    await write(follower, 'x');
    expect(leader.node.mayBeOvertaken).toBe(true);
    const seen: string[] = [];
    for (const { node, machine } of [leader, other]) node.read(() => seen.push(machine.text));
    await run(2 * ROUND_TRIP_MS);
    isLost = () => false;
    await cluster.until(() => seen.length === 2);
    expect(seen).toEqual(['x', 'x']);
    expect(leader.node.mayBeOvertaken).toBe(false);
  });

  it('answers a read that waits for an entry which is never committed, once a new leader has been elected', async () => {
    const [leader, follower] = await start();
    await watch(follower);
    isLost = (_, { type }) => type === 'append-request';
    for (const text of 'xyz') leader.node.propose(new TextEncoder().encode(text), () => undefined);
    await cluster.until(() => countOf('early-commit') > 0);
    const outcomes: ReadOutcome[] = [];
    follower.node.read((outcome) => outcomes.push(outcome));
    await run(ROUND_TRIP_MS + SLACK_MS);
    expect(outcomes).toEqual([]);
    await leader.node.stop();
    isLost = () => false;
    await cluster.until(() => outcomes.length > 0);
    expect([outcomes[0]?.ok, follower.machine.text]).toEqual([true, '']);
  });

  it('is recognised by a leader whose appends never pause', async () => {
    const [leader, follower, other] = await start({ roundTripMs: 30 });
    void leader.node.transferLeadership(other.id);
    await cluster.until(() => other.node.status().role === 'leader');
    for (let count = 0; count < 50; count++) await write(other, 'x');
    expect(await write(follower, 'y')).toBeLessThan(30 + SLACK_MS);
  });

  it.each<[string, Site]>([
    ['another member runs an older release', { old: 'n3' }],
    [
      'reads are answered from leases, which would then have to wait',
      { options: { leases: { maxClockDrift: 0.1 } } },
    ],
  ])('waits for the leader to commit if %s', async (_, site) => {
    const [, follower] = await start(site);
    expect(await write(follower, 'x')).toBeGreaterThan(2 * ROUND_TRIP_MS);
    expect(countOf('early-commit')).toBe(0);
  });

  it("does not make the leader's reads wait for a disk while it has no clients", async () => {
    const [leader] = await start();
    isLost = (_, { type }) => type === 'append-accepted';
    leader.node.propose(Uint8Array.of(120), () => undefined);
    await run(ROUND_TRIP_MS);
    expect(await durationOf(() => cluster.read(leader))).toBeLessThan(ROUND_TRIP_MS + SLACK_MS);
    expect(countOf('early-commit')).toBe(0);
  });

  it('is sent no more early commits after its last watch has ended', async () => {
    const [leader, follower] = await start();
    await watch(follower);
    follower.node.awaitsCommits = () => false;
    await run(3_000);
    await write(leader, 'x');
    expect(countOf('early-commit')).toBe(0);
  });

  it('answers a write and a read after two round trips each if there are five voters', async () => {
    const [, follower] = await start({ size: 5 });
    const durations = [await write(follower, 'x'), await durationOf(() => cluster.read(follower))];
    expect(durations.map((ms) => Math.round(ms / ROUND_TRIP_MS))).toEqual([2, 2]);
  });

  it('hears of a commit of five voters at once', async () => {
    const [leader, follower] = await start({ size: 5 });
    expect(await untilSeen(leader, follower)).toBeLessThan(1.5 * ROUND_TRIP_MS + SLACK_MS);
  });
});

describe('a near follower', () => {
  it('is sent no early commit, and no heartbeat while appends serve as heartbeats', async () => {
    const [leader] = await start({ roundTripMs: 0 });
    for (let count = 0; count < 30; count++) await write(leader, 'x');
    sent = [];
    for (let count = 0; count < 200; count++) await write(leader, 'x');
    expect(new Set(sent.map(({ type }) => type))).toEqual(new Set(['append-request', 'append-accepted']));
  });

  it('is not taken to be distant because a few round trips were slow', async () => {
    const [, follower] = await start({ roundTripMs: 0 });
    roundTripMs = 50;
    for (let count = 0; count < 3; count++) await write(follower, 'x');
    expect(countOf('early-commit')).toBe(0);
  });

  it('is sent no more early commits once it has come near', async () => {
    const [, follower] = await start();
    roundTripMs = 0;
    await run(2 * ROUND_TRIP_MS + 100);
    await write(follower, 'x');
    expect(countOf('early-commit')).toBe(0);
  });

  it('hears of a commit at once only if its clients wait for commits', async () => {
    const [leader, follower, other] = await start({ roundTripMs: 0 });
    expect(await untilSeen(leader, follower)).toBeLessThan(SLACK_MS);
    expect(other.machine.text).toBe('');
  });

  it('does not ask a leader of an older release to report commits', async () => {
    const [leader, follower] = await start({ roundTripMs: 0, old: 'n1' });
    await untilSeen(leader, follower);
    expect(countOf('commit-request')).toBe(0);
  });
});
