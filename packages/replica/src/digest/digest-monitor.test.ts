import { nodeId, type NodeEvent, type NodeStatus } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { DigestMonitor, type DigestEvent } from './digest-monitor.ts';
import type { CapturedDigest } from './types.ts';

const CHECKPOINT = 'checkpoint';

/** A counter that applies a shared log while it is connected. */
class Member {
  count = 0;
  applied = 0;
  captures = 0;
  wrapped = 0;
  /** How far this member's clock is ahead, because of the time that its digests took. */
  spentMs = 0;
  isConnected = true;
  identity = 'cluster';
  capture = (): CapturedDigest => ({ version: '1', value: String(this.count) });
  readonly events: DigestEvent[] = [];
  onEvent: (event: NodeEvent) => void = () => undefined;
  monitor!: DigestMonitor;
}

/** Members that share one log. The first member is the leader. */
class Cluster {
  readonly clock = new VirtualClock();
  readonly log: (number | typeof CHECKPOINT)[] = [];
  readonly members = new Map<string, Member>();
  requests = 0;
  restarts = 0;

  constructor(names = 'abc', intervalMs = 1_000) {
    for (const name of names) this.start(name, { intervalMs });
  }

  get checkpoints(): number {
    return this.log.filter((entry) => entry === CHECKPOINT).length;
  }

  get events(): DigestEvent[] {
    return [...this.members.values()].flatMap(({ events }) => events);
  }

  at(name: string): Member {
    return this.members.get(name) as Member;
  }

  start(name: string, { intervalMs = 1_000, member = new Member() } = {}): Member {
    const { clock, log, members } = this;
    members.get(name)?.monitor.stop();
    members.set(name, member);
    member.monitor = new DigestMonitor({
      clock: {
        monotonicNow: () => clock.monotonicNow() + member.spentMs,
        wallNow: () => 0,
        schedule: (ms, run) => clock.schedule(ms, run),
        defer: (run) => clock.defer(run),
      },
      intervalMs,
      checkpoint: (restarts) => ((this.restarts += Number(restarts)), new Uint8Array(1)),
      needsRestart: (versions) => versions.includes('apart'),
      capture: () => (member.captures++, member.capture()),
      wrapSlow: (compute) => (member.wrapped++, compute()),
      onEvent: (event) => member.events.push(event),
    });
    const status = (): NodeStatus =>
      ({
        role: name === 'a' ? 'leader' : 'follower',
        leader: 'a',
        applied: member.applied,
        last: log.length,
        configuration: { voters: [...members.keys()], outgoing: [], learners: [] },
      }) as unknown as NodeStatus;
    const ask = (address: string, question: unknown): Promise<unknown> => {
      this.requests++;
      const other = this.at(address);
      return Promise.resolve().then(() => {
        if (!member.isConnected || !other.isConnected) throw new Error('unreachable');
        return other.monitor.answer(question);
      });
    };
    member.monitor.attach({
      node: {
        id: nodeId(name),
        status,
        subscribe: (listener) => ((member.onEvent = listener), () => undefined),
        propose: (_, settle) => (log.push(CHECKPOINT), settle({} as never)),
      },
      network: { ask, addressOf: (peer) => peer },
      identity: member.identity,
    });
    return member;
  }

  /** Advances the time. If `isBusy` is set, a command is appended to the log in each step. */
  async run(ms: number, isBusy = false): Promise<void> {
    for (let passed = 0; passed < ms; passed += 250) {
      if (isBusy) this.log.push(1);
      for (const member of this.members.values())
        while (member.isConnected && member.applied < this.log.length) {
          const entry = this.log[member.applied++] as number | typeof CHECKPOINT;
          if (entry === CHECKPOINT) member.monitor.onCheckpoint(member.applied);
          else member.count += entry;
          member.onEvent({ type: 'progress' } as NodeEvent);
        }
      this.clock.advance(250);
      for (let turn = 0; turn < 10; turn++) await Promise.resolve();
    }
  }

  async write(amount: number): Promise<void> {
    this.log.push(amount);
    await this.run(5_000);
  }
}

it('every member reports a divergence once, and reports when all members agree again', async () => {
  const cluster = new Cluster();
  await cluster.write(2);
  cluster.at('c').count += 4;
  await cluster.write(2);
  await cluster.run(20_000, true);
  const diverged = { type: 'diverged', index: 4, agreedAt: 2, members: ['c'] };
  expect(cluster.events).toMatchObject([diverged, diverged, diverged]);
  expect(cluster.at('c').events).toMatchObject([{ digests: { a: '4', b: '4', c: '8' } }]);

  // While one healthy member is absent, the other healthy member is not blamed.
  cluster.at('b').isConnected = false;
  await cluster.write(1);
  expect([...cluster.at('a').monitor.diverged.keys()]).toEqual(['c']);
  cluster.at('b').isConnected = true;

  cluster.start('c');
  await cluster.run(5_000);
  expect(cluster.events.map(({ type }) => type)).toEqual(['diverged', 'converged', 'diverged', 'converged']);
});

it('if no majority agrees on a digest, the monitor waits for a member that is down before it reports a divergence', async () => {
  const cluster = new Cluster();
  cluster.at('b').isConnected = false;
  cluster.at('c').count++;
  cluster.log.push(1);
  await cluster.run(2_000);
  expect(cluster.events).toEqual([]);
  await cluster.run(3_000);
  expect(cluster.at('a').events).toMatchObject([{ members: ['a', 'c'], agreedAt: 0 }]);

  cluster.at('b').isConnected = true;
  await cluster.run(2_000);
  expect([...cluster.at('a').monitor.diverged]).toEqual([['c', { index: 2, agreedAt: 0, isOutvoted: true }]]);
});

it('the monitor still checks a member that installs a snapshot while the cluster is idle', async () => {
  const cluster = new Cluster();
  await cluster.write(1);
  const { requests } = cluster;
  await cluster.run(30_000);
  expect([cluster.checkpoints, cluster.requests]).toEqual([1, requests]);

  cluster.start('c', { member: Object.assign(new Member(), { applied: 2, count: 0 }) });
  await cluster.run(30_000);
  expect(cluster.checkpoints).toBe(2);
  expect(cluster.at('a').events).toMatchObject([{ members: ['c'], index: 3, agreedAt: 2 }]);
});

it('the monitor raises no alarm for members that lag or replay the log', async () => {
  const cluster = new Cluster();
  cluster.at('b').isConnected = false;
  await cluster.run(30_000, true);
  cluster.at('b').isConnected = true;
  const restarted = cluster.start('c');
  await cluster.run(5_000);
  expect(restarted.captures).toBeLessThanOrEqual(2);
  expect(cluster.events).toEqual([]);
  for (const { monitor } of cluster.members.values()) expect(monitor.comparedAt).toBe(cluster.log.length);
});

it('the monitor ignores digests that have a different version or come from another cluster', async () => {
  const cluster = new Cluster('abcd');
  cluster.at('c').capture = () => ({ version: '2', value: 'other' });
  cluster.start('d', { member: Object.assign(new Member(), { identity: 'other', count: 7 }) });
  await cluster.write(1);
  expect(cluster.events).toEqual([]);
  expect(cluster.at('a').monitor.comparedAt).toBe(2);
});

it("the monitor spaces out checkpoints according to the cost of the slowest member's digest", async () => {
  const cluster = new Cluster();
  const slow = cluster.at('c');
  function* work(count: number): Generator<void, string, undefined> {
    for (let piece = 0; piece < 2; piece++) yield void (slow.spentMs += 100);
    return String(count);
  }
  slow.capture = () => ({ version: '1', value: work(slow.count) });
  await cluster.run(10_000, true);
  const before = cluster.checkpoints;
  await cluster.run(60_000, true);
  expect(cluster.checkpoints - before).toBeOneOf([2, 3]);
  expect(slow.monitor.comparedAt).toBe(cluster.at('a').monitor.comparedAt);
  expect(cluster.events).toEqual([]);
});

it('the monitor warns once if a digest throws, and still compares the other members', async () => {
  const cluster = new Cluster();
  cluster.at('a').capture = () => {
    throw new Error('no such field');
  };
  await cluster.write(1);
  await cluster.write(1);
  expect(cluster.events).toMatchObject([
    { code: 'digest_failed', message: expect.stringContaining('no such field') as string },
  ]);
  expect([cluster.checkpoints, cluster.at('b').monitor.comparedAt]).toEqual([2, 4]);
});

it('the monitor does nothing if its interval is 0', async () => {
  const cluster = new Cluster('abc', 0);
  await cluster.write(1);
  expect([cluster.checkpoints, cluster.requests]).toEqual([0, 0]);
});

it("the monitor restarts the members' checksums once if they cannot be compared", async () => {
  const cluster = new Cluster();
  cluster.at('c').capture = () => ({ version: cluster.restarts === 0 ? 'apart' : '1', value: 'wrong' });
  await cluster.write(2);
  await cluster.run(20_000);
  expect([cluster.restarts, cluster.checkpoints]).toEqual([1, 2]);
  expect(cluster.at('a').events).toMatchObject([{ type: 'diverged', members: ['c'] }]);
});

it('the monitor calls wrapSlow only for a digest that follows a restart or a slow digest', async () => {
  const cluster = new Cluster();
  const [a, b] = [cluster.at('a'), cluster.at('b')];
  b.capture = () => ((b.spentMs += 25), { version: '1', value: String(b.count) });
  await cluster.write(1);
  const c = cluster.start('c');
  await cluster.write(1);
  await cluster.write(1);
  expect([a.wrapped, b.wrapped, c.wrapped]).toEqual([0, b.captures - 1, 1]);
  expect(Math.min(b.captures, c.captures)).toBeGreaterThan(1);
});

it('the monitor sets no timer once all members have been compared', async () => {
  const cluster = new Cluster();
  await cluster.write(1);
  const schedule = vi.spyOn(cluster.clock, 'schedule');
  await cluster.run(5_000);
  expect(schedule).not.toHaveBeenCalled();
});
