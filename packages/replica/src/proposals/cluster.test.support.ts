import { nodeId, startNode, type Clock, type NodeEvent, type NodeId, type RaftNode } from '@seaworthy/core';
import {
  MemoryHub,
  MemoryLogStore,
  MemorySnapshotStore,
  SeededRandom,
  VirtualClock,
} from '@seaworthy/core/testing';

import { ReplicaError } from '../errors.ts';
import { NEWEST_FORMAT } from '../machine/format.ts';
import { ReplicatedMachine, type Outcome } from '../machine/replicated-machine.ts';
import type { AnyStateMachine, ApplyContext } from '../machine/types.ts';
import { Calls } from './calls.ts';

export const EPOCH = Date.UTC(2030, 0, 1);

/** Records its commands, and answers each with the number of commands so far and the apply context. */
export class Journal {
  level = 1;
  items: unknown[] = [];

  apply(command: unknown, context: ApplyContext): ApplyContext & { count: number } {
    return { count: this.items.push(command), ...context };
  }

  snapshot(): unknown[] {
    return this.items;
  }

  restore(items: unknown[]): void {
    this.items = items;
  }
}

export interface TestMember {
  readonly id: NodeId;
  readonly calls: Calls<Journal>;
  readonly machine: ReplicatedMachine<Journal>;
  readonly node: RaftNode<Outcome>;
  readonly log: MemoryLogStore;
  readonly snapshots: MemorySnapshotStore;
  readonly events: NodeEvent[];
}

/** A cluster of nodes, each with its `Calls`, on an in-memory network and in virtual time. */
export class TestCluster {
  readonly clock = new VirtualClock();
  readonly hub = new MemoryHub(this.clock);
  readonly members: TestMember[] = [];
  /** The offset that is added to each member's wall clock. */
  readonly skews = [0, 0, 0];
  /** Whether the leader has learnt the levels of the other members. */
  knowsLevels = true;
  /** The format that all members know. */
  format = NEWEST_FORMAT;
  readonly #voters: NodeId[];
  readonly #snapshotEveryEntries: number;
  #seed: number;

  private constructor(size: number, seed: number, snapshotEveryEntries: number) {
    this.#snapshotEveryEntries = snapshotEveryEntries;
    this.#voters = Array.from({ length: size }, (_, at) => nodeId(`n${at}`));
    this.#seed = seed * 1_000;
  }

  static async start({
    size = 3,
    seed = 1,
    levels = [1, 1, 1],
    format = NEWEST_FORMAT,
    snapshotEveryEntries = 200,
  } = {}): Promise<TestCluster> {
    const cluster = new TestCluster(size, seed, snapshotEveryEntries);
    cluster.format = format;
    for (let at = 0; at < size; at++)
      await cluster.restart(at, Object.assign(new Journal(), { level: levels[at] }));
    return cluster;
  }

  at(position: number): TestMember {
    return this.members[position] as TestMember;
  }

  async restart(at: number, user: AnyStateMachine = new Journal()): Promise<void> {
    const previous = this.members[at];
    await previous?.node.stop();
    const id = this.#voters[at] as NodeId;
    const clock: Clock = {
      monotonicNow: () => this.clock.monotonicNow(),
      wallNow: () => EPOCH + this.clock.wallNow() + (this.skews[at] ?? 0),
      schedule: (delayMs, run) => this.clock.schedule(delayMs, run),
      defer: (run) => this.clock.defer(run),
    };
    const machine = new ReplicatedMachine(user as Journal);
    const log = new MemoryLogStore(previous?.log);
    const snapshots = new MemorySnapshotStore(previous?.snapshots);
    const events: NodeEvent[] = [];
    const node = await startNode({
      id,
      voters: this.#voters,
      logStore: log,
      snapshotStore: snapshots,
      transport: this.hub.transport(id),
      stateMachine: machine,
      clock,
      random: new SeededRandom(++this.#seed),
      forwardProposals: true,
      snapshotEveryEntries: this.#snapshotEveryEntries,
      keepEntries: 5,
      keepEntriesForSlow: 5,
      onEvent: (event) => events.push(event),
    });
    const memberLevel = (): number =>
      this.knowsLevels ? Math.min(...this.members.map((member) => member.machine.newestLevel)) : 1;
    const calls = new Calls({ id, machine, clock, memberLevel, memberFormat: () => this.format });
    calls.attach(node);
    this.members[at] = { id, calls, machine, node, log, snapshots, events };
  }

  /** Advances the time until `promise` has settled. */
  async run<Value>(promise: Promise<Value>): Promise<Value> {
    let isSettled = false;
    const settled = (): void => void (isSettled = true);
    promise.then(settled, settled);
    await this.clock.advanceUntil(() => isSettled, 120_000, 20);
    return await promise;
  }

  async failure(promise: Promise<unknown>): Promise<ReplicaError> {
    const error = await this.run(promise.catch((thrown: unknown) => thrown));
    if (error instanceof ReplicaError) return error;
    throw new Error(`expected a ReplicaError, got ${JSON.stringify(error)}`);
  }

  async wait(ms: number): Promise<void> {
    await this.run(new Promise<void>((resolve) => this.clock.schedule(ms, resolve)));
  }

  /** Waits for a leader, and returns the members with the leader first. */
  async byRole(): Promise<[TestMember, TestMember, TestMember]> {
    await this.run(Promise.all(this.members.map(({ calls }) => calls.ready())));
    const rank = ({ node }: TestMember): number => Number(node.status().role !== 'leader');
    return this.members.toSorted((a, b) => rank(a) - rank(b)) as [TestMember, TestMember, TestMember];
  }

  async items({ calls }: TestMember = this.at(0)): Promise<unknown[]> {
    return await this.run(calls.read(({ items }) => [...items]));
  }
}
