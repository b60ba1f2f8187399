import { afterEach, describe, expect, it, vi } from 'vitest';

import { configuration } from '../raft/configuration.ts';
import { RaftError } from '../errors.ts';
import type { Cancel, Clock, LogWrite, StateMachine, TransportHandler } from '../ports/index.ts';
import { logIndex, nodeId, term, type Entry, type NodeId } from '../raft/types.ts';
import { MemoryHub } from '../testing/memory-hub.ts';
import { MemoryLogStore } from '../testing/memory-log-store.ts';
import { MemorySnapshotStore } from '../testing/memory-snapshot-store.ts';
import { SeededRandom } from '../system/seeded-random.ts';
import { settlePromises, VirtualClock } from '../testing/virtual-clock.ts';
import type { LogStore } from '../ports/log-store.ts';
import type { RaftNode } from './raft-node.ts';
import { startNode } from './start-node.ts';
import type { NodeEvent, NodeOptions, ProposalOutcome, ReadOutcome } from './types.ts';

/** A state machine that joins all commands into one string. */
class Joiner implements StateMachine<string> {
  text = '';

  apply(commands: readonly Entry[]): readonly string[] {
    return commands.map(({ data }) => (this.text += new TextDecoder().decode(data)));
  }

  snapshot(): Uint8Array {
    return new TextEncoder().encode(this.text);
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    let text = '';
    for await (const chunk of chunks) text += new TextDecoder().decode(chunk);
    this.text = text;
  }
}

class FailingLogStore extends MemoryLogStore {
  broken = false;

  override append(write: LogWrite): Promise<void> {
    return this.broken ? Promise.reject(new Error('the disk is gone')) : super.append(write);
  }
}

interface Member {
  readonly id: NodeId;
  readonly machine: Joiner;
  readonly events: NodeEvent[];
  readonly snapshots: MemorySnapshotStore;
  log: MemoryLogStore;
  node: RaftNode<string>;
}

/** The clock of a process that is busy with other work, so that its timers fire late. */
class LateClock implements Clock {
  lateMs = 0;
  fired = 0;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  monotonicNow(): number {
    return this.#clock.monotonicNow();
  }

  wallNow(): number {
    return this.#clock.wallNow();
  }

  schedule(delayMs: number, run: () => void): Cancel {
    return this.#clock.schedule(delayMs + this.lateMs, () => {
      this.fired++;
      run();
    });
  }

  defer(run: () => void): void {
    this.#clock.defer(run);
  }
}

class Cluster {
  readonly clock = new VirtualClock();
  readonly clocks = new Map<NodeId, LateClock>();
  readonly hub = new MemoryHub(this.clock);
  readonly members: Member[] = [];
  readonly voters: NodeId[];
  readonly #options: Partial<NodeOptions<string>>;

  constructor(size: number, options: Partial<NodeOptions<string>> = {}) {
    this.voters = Array.from({ length: size }, (_, position) => nodeId(`n${position + 1}`));
    this.#options = options;
  }

  async start(stores: Readonly<Record<string, MemoryLogStore>> = {}): Promise<this> {
    for (const id of this.voters) {
      const member = { id, machine: new Joiner(), events: [], snapshots: new MemorySnapshotStore() };
      const log = stores[id] ?? new MemoryLogStore();
      this.members.push({
        ...member,
        log,
        node: await this.#startNode(id, member.machine, log, member.snapshots, member.events),
      });
    }
    return this;
  }

  async restart(member: Member): Promise<void> {
    await member.node.stop();
    member.log = new MemoryLogStore(member.log);
    member.machine.text = '';
    member.node = await this.#startNode(
      member.id,
      member.machine,
      member.log,
      member.snapshots,
      member.events,
    );
  }

  async #startNode(
    id: NodeId,
    stateMachine: Joiner,
    logStore: LogStore,
    snapshotStore: MemorySnapshotStore,
    events: NodeEvent[],
  ): Promise<RaftNode<string>> {
    const { clock, voters } = this;
    const random = new SeededRandom(voters.indexOf(id) + 1);
    const transport = this.hub.transport(id);
    const late = new LateClock(clock);
    this.clocks.set(id, late);
    const node = await startNode({
      id,
      voters,
      logStore,
      snapshotStore,
      transport,
      stateMachine,
      clock: late,
      random,
      onEvent: (event) => events.push(event),
      ...this.#options,
    });
    return node;
  }

  get leader(): Member | undefined {
    return this.members.find(({ id, node }) => node.status().role === 'leader' && !this.hub.cut.has(id));
  }

  async until(condition: () => boolean): Promise<void> {
    await this.clock.advanceUntil(condition, 60_000, 5);
  }

  async elected(): Promise<Member> {
    await this.until(() => this.leader !== undefined);
    return this.leader as Member;
  }

  async propose(member: Member, text: string): Promise<ProposalOutcome<string>> {
    return this.#settled((settle) => member.node.propose(new TextEncoder().encode(text), settle));
  }

  async read(member: Member): Promise<ReadOutcome> {
    return this.#settled((settle) => member.node.read(settle));
  }

  async #settled<T>(call: (settle: (value: T) => void) => void): Promise<T> {
    const settled: T[] = [];
    call((value) => settled.push(value));
    expect(settled, 'never from within the call').toEqual([]);
    await this.until(() => settled.length > 0);
    expect(settled).toHaveLength(1);
    return settled[0] as T;
  }

  async stop(): Promise<void> {
    for (const { node } of this.members) await node.stop();
  }
}

describe('a running node', () => {
  let cluster: Cluster;
  afterEach(() => cluster.stop());

  it('elects a leader with its peers, replicates and answers proposals, and serves reads as the leader', async () => {
    cluster = await new Cluster(3).start();
    const leader = await cluster.elected();
    expect(leader.events[0]).toEqual({ type: 'started', term: 0, votedFor: null, last: 0, snapshot: 0 });
    expect(await cluster.propose(leader, 'a')).toMatchObject({ ok: true, result: 'a' });
    expect(await cluster.propose(leader, 'b')).toMatchObject({ ok: true, result: 'ab' });
    expect(await cluster.read(leader)).toEqual({ ok: true, applied: leader.node.status().applied });
    await cluster.until(() => cluster.members.every(({ machine }) => machine.text === 'ab'));
    const { snapshot, applied, commit, last } = leader.node.status();
    expect([snapshot, applied, commit, last]).toEqual(
      [snapshot, applied, commit, last].sort((a, b) => a - b),
    );
  });

  it('remains the leader while the timers of its process fire late', async () => {
    cluster = await new Cluster(3).start();
    const leader = await cluster.elected();
    const { term: elected } = leader.node.status();
    (cluster.clocks.get(leader.id) as LateClock).lateMs = 100;
    const end = cluster.clock.monotonicNow() + 20_000;
    await cluster.until(() => cluster.clock.monotonicNow() >= end);
    expect(leader.node.status()).toMatchObject({ role: 'leader', term: elected });
  });

  describe('that is idle', () => {
    const idle = async (options: Partial<NodeOptions<string>> = {}): Promise<Member> => {
      cluster = await new Cluster(3, options).start();
      const leader = await cluster.elected();
      await cluster.propose(leader, 'a');
      cluster.clock.advance(2_000);
      return leader;
    };
    const timersInASecond = (): number => {
      const clocks = [...cluster.clocks.values()];
      for (const clock of clocks) clock.fired = 0;
      cluster.clock.advance(1_000);
      return clocks.reduce((sum, { fired }) => sum + fired, 0);
    };

    it('wakes only to send heartbeats', async () => {
      await idle();
      expect(timersInASecond()).toBe(10);
    });

    it('wakes for every tick if leases are used', async () => {
      await idle({ leases: { maxClockDrift: 0.1 } });
      expect(timersInASecond()).toBe(150);
    });

    it.each([0, 30, 70])(
      'processes all due ticks before each input (leader cut off after %i ms)',
      async (ms) => {
        const offsets = new Map<NodeId, Set<number>>();
        let isWatched = false;
        const watchSteps: NodeOptions<string>['watchSteps'] = ({ view: { id } }) => {
          let ticks = 0;
          offsets.set(id, new Set());
          return (input, effects) => {
            if (input.type === 'tick') ticks++;
            if (isWatched && (input.type !== 'tick' || effects.length > 0))
              offsets.get(id)?.add(Math.floor(cluster.clock.monotonicNow() / 20) - ticks);
          };
        };
        const leader = await idle({ watchSteps });
        isWatched = true;
        cluster.clock.advance(300 + ms);
        cluster.hub.cut.add(leader.id);
        await cluster.until(() => cluster.leader !== undefined && leader.node.status().role !== 'leader');
        expect([...offsets.values()].flatMap((seen) => [...seen])).toEqual([0, 0, 0]);
      },
    );

    it('needs no timer under steady writes', async () => {
      const leader = await idle();
      const clocks = [...cluster.clocks.values()];
      for (let write = 0; write < 20; write++) {
        if (write === 5) for (const clock of clocks) clock.fired = 0;
        await cluster.propose(leader, 'b');
        cluster.clock.advance(30);
      }
      expect(clocks.map(({ fired }) => fired)).toEqual([0, 0, 0]);
    });

    it.each([0, 1])(
      'wakes at the next tick to complete a read while follower %i is silent',
      async (silent) => {
        const leader = await idle();
        const outcomes: boolean[] = [];
        for (const cut of [[], [cluster.members.filter((member) => member !== leader)[silent] as Member]]) {
          for (const { id } of cut) cluster.hub.cut.add(id);
          leader.node.read(({ ok }) => outcomes.push(ok));
          cluster.clock.advance(25);
        }
        expect(outcomes).toEqual([true, true]);
      },
    );

    it('counts a stall as one tick', async () => {
      const leader = await idle();
      const { id, node } = cluster.members.find((member) => member !== leader) as Member;
      const clock = cluster.clocks.get(id) as LateClock;
      clock.lateMs = 5_000;
      cluster.clock.advance(100);
      cluster.hub.cut.add(id);
      clock.fired = 0;
      await cluster.until(() => clock.fired > 0);
      expect(node.inspect().view.impatience).toBeLessThanOrEqual(1 / 10);
    });
  });

  it('keeps the order of proposals that are made in the same turn of the event loop, and gives each its own answer', async () => {
    cluster = await new Cluster(3).start();
    const leader = await cluster.elected();
    const answers: string[] = [];
    for (const letter of 'abcdefghij') {
      leader.node.propose(new TextEncoder().encode(letter), (outcome) =>
        answers.push(outcome.ok ? outcome.result : 'lost'),
      );
    }
    await cluster.until(() => answers.length === 10);
    expect(answers).toEqual([...'abcdefghij'].map((_, position) => 'abcdefghij'.slice(0, position + 1)));
  });

  it('redirects proposals to the leader when it is a follower, and serves reads after checking with the leader', async () => {
    cluster = await new Cluster(3).start();
    const leader = await cluster.elected();
    const follower = cluster.members.find((member) => member !== leader) as Member;
    await cluster.until(() => follower.node.status().leader === leader.id);
    const outcome = await cluster.propose(follower, 'x');
    expect(outcome).toMatchObject({
      ok: false,
      error: { code: 'not_leader', leader: leader.id, retryable: true },
    });
    const written = await cluster.propose(leader, 'z');
    expect(written).toMatchObject({ ok: true });
    expect(await cluster.read(follower)).toMatchObject({ ok: true, applied: written.ok ? written.index : 0 });
    expect(follower.machine.text).toBe(leader.machine.text);
  });

  it('reports outcome_unknown if it loses leadership after appending a command', async () => {
    cluster = await new Cluster(3).start();
    const leader = await cluster.elected();
    cluster.hub.cut.add(leader.id);
    const lost = cluster.propose(leader, 'x');
    const read = cluster.read(leader);
    expect(await lost).toMatchObject({ ok: false, error: { code: 'outcome_unknown', retryable: false } });
    expect(await read).toMatchObject({ ok: false, error: { code: 'not_leader' } });
    const next = await cluster.elected();
    expect(await cluster.propose(next, 'y')).toMatchObject({ ok: true });
    cluster.hub.cut.clear();
    await cluster.until(() => leader.machine.text === next.machine.text);
    expect(leader.events.some(({ type }) => type === 'truncated')).toBe(true);
  });

  it('recovers its state after all nodes have restarted', async () => {
    cluster = await new Cluster(3).start();
    const leader = await cluster.elected();
    await cluster.propose(leader, 'kept');
    for (const member of cluster.members) await cluster.restart(member);
    expect(cluster.members.every(({ machine }) => machine.text === '')).toBe(true);
    const next = await cluster.elected();
    await cluster.read(next);
    expect(next.machine.text).toBe('kept');
  });

  it('takes snapshots, compacts its log, and sends a snapshot to a follower that fell behind', async () => {
    cluster = await new Cluster(3, { snapshotEveryEntries: 5, keepEntries: 2 }).start();
    const leader = await cluster.elected();
    const behind = cluster.members.find((member) => member !== leader) as Member;
    cluster.hub.cut.add(behind.id);
    for (let count = 0; count < 30; count++) await cluster.propose(leader, `${count},`);
    expect(leader.events.filter(({ type }) => type === 'snapshot-taken').length).toBeGreaterThan(3);
    cluster.hub.cut.clear();
    await cluster.until(() => behind.machine.text === leader.machine.text);
    expect(behind.events.some(({ type }) => type === 'snapshot-installed')).toBe(true);
    await cluster.restart(behind);
    expect(behind.machine.text.length).toBeGreaterThan(0);
    await cluster.until(() => behind.machine.text === leader.machine.text);
  });

  /** The follower is still cut off, and the leader no longer keeps entries for it. */
  async function startWithFollowerBehind(
    snapshotEveryEntries: number,
  ): Promise<{ leader: Member; behind: Member }> {
    cluster = await new Cluster(3, { snapshotEveryEntries, keepEntries: 2 }).start();
    const leader = await cluster.elected();
    const behind = cluster.members.find((member) => member !== leader) as Member;
    cluster.hub.cut.add(behind.id);
    cluster.clock.advance(1_000);
    for (let count = 0; count < 12; count++) await cluster.propose(leader, `${count},`);
    return { leader, behind };
  }

  it.each([0, 1])(
    'asks the store for its latest snapshot only after a transfer has failed (failures: %i)',
    async (failures) => {
      const { leader, behind } = await startWithFollowerBehind(5);
      const latest = vi.spyOn(leader.snapshots, 'latest');
      if (failures > 0)
        vi.spyOn(leader.snapshots, 'read').mockImplementationOnce(() => {
          throw new Error('the snapshot is damaged');
        });
      cluster.hub.cut.clear();
      await cluster.until(() => behind.machine.text === leader.machine.text);
      expect(behind.events.some(({ type }) => type === 'snapshot-installed')).toBe(true);
      expect(latest).toHaveBeenCalledTimes(failures);
    },
  );

  it.each([0, 2])(
    'replaces a lost snapshot that a follower needs (entries after the snapshot: %i)',
    async (later) => {
      const { leader, behind } = await startWithFollowerBehind(1_000);
      await leader.node.takeSnapshot();
      for (let count = 0; count < later; count++) await cluster.propose(leader, 'later,');
      await leader.snapshots.prune(0);
      cluster.hub.cut.clear();
      await cluster.until(() => behind.machine.text === leader.machine.text);
      expect(leader.events.filter(({ type }) => type === 'snapshot-taken')).toHaveLength(2);
    },
  );

  it('replaces a lost snapshot when takeSnapshot is called, even if nothing was applied since that snapshot', async () => {
    cluster = await new Cluster(1, { snapshotEveryEntries: 1_000, keepEntries: 2 }).start();
    const leader = await cluster.elected();
    for (let count = 0; count < 5; count++) await cluster.propose(leader, `${count},`);
    await leader.node.takeSnapshot();
    await leader.snapshots.prune(0);
    expect(await leader.node.takeSnapshot()).toBe(true);
    await cluster.restart(leader);
    expect(leader.machine.text).toBe('0,1,2,3,4,');
  });

  it('warns of a snapshot that the store cannot verify, and replaces it', async () => {
    cluster = await new Cluster(1).start();
    const leader = await cluster.elected();
    await cluster.propose(leader, 'a');
    await leader.node.takeSnapshot();
    vi.spyOn(leader.snapshots, 'latest').mockRejectedValueOnce(new Error('wrong checksum'));
    expect(await leader.node.takeSnapshot()).toBe(true);
    expect(leader.events.slice(-2)).toMatchObject([
      { code: 'unreadable_snapshot', error: { message: 'wrong checksum' } },
      { type: 'snapshot-taken' },
    ]);
  });

  it('hands leadership over', async () => {
    cluster = await new Cluster(3).start();
    const leader = await cluster.elected();
    await cluster.propose(leader, 'a');
    const heir = cluster.members.find((member) => member !== leader) as Member;
    const done: boolean[] = [];
    void leader.node.transferLeadership(heir.id).then((gone) => done.push(gone));
    await cluster.until(() => done.length > 0 && heir.node.status().role === 'leader');
    expect(done).toEqual([true]);
    expect(await cluster.propose(heir, 'b')).toMatchObject({ ok: true, result: 'ab' });
  });

  it('accepts proposals again after a leadership transfer has failed', async () => {
    cluster = await new Cluster(3).start();
    const leader = await cluster.elected();
    const heir = cluster.members.find((member) => member !== leader) as Member;
    cluster.hub.cut.add(heir.id);
    const done: boolean[] = [];
    void leader.node.transferLeadership(heir.id).then((gone) => done.push(gone));
    expect(await cluster.propose(leader, 'x')).toMatchObject({ ok: false, error: { code: 'busy' } });
    await cluster.until(() => done.length > 0);
    expect(done).toEqual([false]);
    expect(await cluster.propose(leader, 'y')).toMatchObject({ ok: true });
  });

  it('refuses a proposal as busy if it would exceed maxUncommittedBytes', async () => {
    cluster = await new Cluster(3, { maxUncommittedBytes: 10 }).start();
    const leader = await cluster.elected();
    const outcomes: ProposalOutcome<string>[] = [];
    leader.node.propose(new Uint8Array(8), (outcome) => outcomes.push(outcome));
    cluster.clock.runDeferred();
    leader.node.propose(new Uint8Array(8), (outcome) => outcomes.push(outcome));
    await cluster.until(() => outcomes.length === 2);
    expect(outcomes[0]).toMatchObject({ ok: false, error: { code: 'busy' } });
    expect(outcomes[1]).toMatchObject({ ok: true });
  });

  it('stops permanently when its disk fails', async () => {
    const log = new FailingLogStore();
    cluster = await new Cluster(1).start({ n1: log });
    const only = await cluster.elected();
    await cluster.propose(only, 'a');
    log.broken = true;
    expect(await cluster.propose(only, 'b')).toMatchObject({ ok: false, error: { code: 'outcome_unknown' } });
    expect(only.events.at(-1)).toMatchObject({ type: 'failed', error: { message: 'the disk is gone' } });
    log.broken = false;
    expect(await cluster.propose(only, 'c')).toMatchObject({ ok: false, error: { code: 'stopped' } });
  });

  it('reports outcome_unknown if it fails while appending a command', async () => {
    const log = new FailingLogStore();
    cluster = await new Cluster(1).start({ n1: log });
    const only = await cluster.elected();
    log.append = () => {
      throw new Error('not even a promise');
    };
    const outcome = await cluster.propose(only, 'x');
    expect(outcome).toMatchObject({ ok: false, error: { code: 'outcome_unknown' } });
  });

  it('answers all pending proposals and reads when it is stopped', async () => {
    cluster = await new Cluster(3).start();
    const leader = await cluster.elected();
    const codes: string[] = [];
    leader.node.propose(new Uint8Array(1), (outcome) => codes.push(outcome.ok ? 'ok' : outcome.error.code));
    leader.node.read((outcome) => codes.push(outcome.ok ? 'ok' : outcome.error.code));
    await leader.node.stop();
    await leader.node.stop();
    cluster.clock.runDeferred();
    await settlePromises();
    expect(codes).toEqual(['stopped', 'stopped']);
    expect(leader.events.at(-1)).toEqual({ type: 'stopped' });
  });
});

describe('a follower', () => {
  it('starts writing the entries of an append before it applies the entries that the append commits', async () => {
    const clock = new VirtualClock();
    const [leader, self] = [nodeId('n1'), nodeId('n2')];
    const handlers: TransportHandler[] = [];
    const transport = new MemoryHub(clock).transport(self);
    transport.start = (handler) => Promise.resolve(void handlers.push(handler));
    const machine = new Joiner();
    const logStore = new MemoryLogStore();
    const node = await startNode({
      id: self,
      voters: [leader, self],
      logStore,
      snapshotStore: new MemorySnapshotStore(),
      transport,
      stateMachine: machine,
      clock,
      random: new SeededRandom(1),
    });
    const hear = (index: number, text: string, commit: number): void => {
      const previous = { index: logIndex(index - 1), term: term(index === 1 ? 0 : 1) };
      const data = new TextEncoder().encode(text);
      const entries = [{ index: logIndex(index), term: term(1), kind: 'command', data }] as const;
      const append = { type: 'append-request', term: term(1), previous, entries, round: 0 } as const;
      handlers[0]?.onMessage(leader, { ...append, commit: logIndex(commit) });
    };
    hear(1, 'a', 0);
    hear(2, 'b', 1);
    expect(machine.text).toBe('');
    clock.runDeferred();
    expect(machine.text).toBe('a');
    const heartbeat = { type: 'heartbeat-request', term: term(1), commit: logIndex(2), round: 0 } as const;
    handlers[0]?.onMessage(leader, heartbeat);
    expect(machine.text).toBe('ab');
    await node.stop();
  });
});

describe('starting a node', () => {
  const clock = new VirtualClock();
  const hub = new MemoryHub(clock);
  const id = nodeId('n1');
  const options = (): NodeOptions<string> => ({
    id,
    voters: [id],
    logStore: new MemoryLogStore(),
    snapshotStore: new MemorySnapshotStore(),
    transport: hub.transport(id),
    stateMachine: new Joiner(),
    clock,
    random: new SeededRandom(1),
  });
  const at = (index: number, ofTerm: number): { index: Entry['index']; term: Entry['term'] } => ({
    index: logIndex(index),
    term: term(ofTerm),
  });
  async function* chunks(text: string): AsyncIterable<Uint8Array> {
    yield await Promise.resolve(new TextEncoder().encode(text));
  }

  it('refuses a member list without the node itself', async () => {
    await expect(startNode({ ...options(), voters: [nodeId('n2')] })).rejects.toMatchObject({
      code: 'invalid_argument',
    });
  });

  it.each([0, 2 ** 31, Infinity, Number.NaN])(
    'refuses a duration that timers do not support: %s',
    async (ms) => {
      for (const times of [{ heartbeatMs: ms }, { electionTimeoutMs: ms }])
        await expect(startNode({ ...options(), ...times })).rejects.toMatchObject({
          code: 'invalid_argument',
        });
    },
  );

  it('refuses a log whose snapshot is missing', async () => {
    const logStore = new MemoryLogStore();
    await logStore.reset(at(5, 1));
    const failure = startNode({ ...options(), logStore });
    await expect(failure).rejects.toThrow(RaftError);
    await expect(failure).rejects.toMatchObject({ code: 'corrupt_state' });
  });

  it('finishes the installation of a snapshot that a crash interrupted', async () => {
    const logStore = new MemoryLogStore();
    const snapshotStore = new MemorySnapshotStore();
    await logStore.append({
      hardState: { term: term(3), votedFor: null },
      entries: [{ ...at(1, 1), kind: 'noop', data: new Uint8Array(0) }],
    });
    await snapshotStore.write({ ...at(9, 3), id: 's9', configuration: configuration([id]) }, chunks('nine'));
    const stateMachine = new Joiner();
    const node = await startNode({ ...options(), logStore, snapshotStore, stateMachine });
    expect(node.status()).toMatchObject({ snapshot: 9, applied: 9, commit: 9, last: 9, term: 3 });
    expect(stateMachine.text).toBe('nine');
    await node.stop();
    expect((await new MemoryLogStore(logStore).load()).base).toEqual(at(9, 3));
  });
});
