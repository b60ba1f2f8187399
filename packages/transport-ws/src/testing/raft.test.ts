import {
  nodeId,
  startNode,
  systemRandom,
  systemClock,
  type Clock,
  type Entry,
  type NodeId,
  type ProposalOutcome,
  type RaftNode,
  type Random,
  type StateMachine,
  type Transport,
} from '@seaworthy/core';
import { MemoryLogStore, MemorySnapshotStore, SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { freePorts, until } from '@seaworthy/test-support';
import { afterEach, describe, expect, it } from 'vitest';

import { createWebSocketTransport, type WebSocketTransport } from '../web-socket-transport.ts';
import { A, B, C, SocketWorld } from './socket-world.test.support.ts';
import { MemoryNetwork } from './memory-network.ts';

const VOTERS = [A, B, C];
const D = nodeId('d');
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** A list of texts. */
class List implements StateMachine<number> {
  items: string[] = [];

  apply(commands: readonly Entry[]): readonly number[] {
    return commands.map(({ data }) => this.items.push(decoder.decode(data)));
  }

  async *snapshot(): AsyncGenerator<Uint8Array, void, undefined> {
    const bytes = encoder.encode(JSON.stringify(this.items));
    await Promise.resolve();
    yield bytes;
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    let text = '';
    for await (const chunk of chunks) text += decoder.decode(chunk, { stream: true });
    this.items = JSON.parse(text) as string[];
  }
}

class Cluster {
  readonly lists = new Map<NodeId, List>();
  readonly nodes = new Map<NodeId, RaftNode<number>>();
  readonly #disks = new Map<NodeId, { log: MemoryLogStore; readonly snapshots: MemorySnapshotStore }>();
  readonly #clock: Clock;
  readonly #random: Random;

  constructor(clock: Clock, random: Random) {
    this.#clock = clock;
    this.#random = random;
  }

  async start(id: NodeId, transport: Transport, voters: readonly NodeId[] = VOTERS): Promise<void> {
    const stateMachine = new List();
    this.lists.set(id, stateMachine);
    const before = this.#disks.get(id);
    const disk = {
      log: new MemoryLogStore(before?.log),
      snapshots: before?.snapshots ?? new MemorySnapshotStore(),
    };
    this.#disks.set(id, disk);
    const node = await startNode({
      id,
      voters,
      logStore: disk.log,
      snapshotStore: disk.snapshots,
      transport,
      stateMachine,
      clock: this.#clock,
      random: this.#random,
      snapshotEveryEntries: 20,
      keepEntries: 5,
      // A long timeout, so that a busy test machine does not cause a change of leader.
      electionTimeoutMs: 1_000,
    });
    this.nodes.set(id, node);
  }

  leader(among: readonly NodeId[] = VOTERS): RaftNode<number> | undefined {
    return among.map((id) => this.nodes.get(id)).find((node) => node?.status().role === 'leader');
  }

  hasAll(count: number, ids: readonly NodeId[] = VOTERS): boolean {
    return ids.every((id) => this.lists.get(id)?.items.length === count);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.nodes.values()].map((node) => node.stop()));
  }
}

function propose(leader: RaftNode<number>, text: string): Promise<ProposalOutcome<number>> {
  return new Promise((resolve) => leader.propose(encoder.encode(text), resolve));
}

describe('Raft over sockets', () => {
  const world = new SocketWorld({ secret: 'shared' });
  const cluster = new Cluster(systemClock, systemRandom);

  afterEach(async () => {
    await cluster.stop();
    await world.close();
  });

  it('elects a leader and brings a late node up to date with a snapshot', async () => {
    for (const id of [A, B]) {
      const transport = world.create(id);
      await cluster.start(id, world.joining(id, transport));
    }
    await until('a leader', () => cluster.leader() !== undefined);
    for (let n = 0; n < 100; n++) {
      const outcome = await propose(cluster.leader() as RaftNode<number>, `item ${n}`);
      expect(outcome).toMatchObject({ ok: true, result: n + 1 });
    }
    await cluster.start(C, world.joining(C, world.create(C)));
    await until('all nodes to have everything', () => cluster.hasAll(100));
    expect(cluster.nodes.get(C)?.status().snapshot).toBeGreaterThan(0);
  });
});

describe('A cluster over sockets whose members change', () => {
  const cluster = new Cluster(systemClock, systemRandom);
  const transports = new Map<NodeId, WebSocketTransport>();
  const warnings: string[] = [];

  afterEach(() => cluster.stop());

  /**
   * Starts a node that is told nothing but `peers`. Its transport listens on the port `listen`, regardless of those
   * addresses.
   */
  async function start(
    id: NodeId,
    listen: number,
    peers: ReadonlyMap<NodeId, string>,
    voters?: readonly NodeId[],
  ): Promise<void> {
    const transport = createWebSocketTransport({
      id,
      clusterId: 'test',
      listen: { host: '127.0.0.1', port: listen },
      peers,
      clock: systemClock,
      random: systemRandom,
      onWarning: ({ code, message }) => warnings.push(`${id}: ${code}: ${message}`),
    });
    transports.set(id, transport);
    await cluster.start(id, transport, voters);
  }

  const linksOf = (id: NodeId): readonly string[] =>
    (transports.get(id)?.links() ?? []).map(({ peer, state }) => `${peer} ${state}`).toSorted();

  it('adds a node that is known only from the configuration, moves it, and removes it', async () => {
    const [portA, portB, portC, portD, portE] = (await freePorts(5)) as [
      number,
      number,
      number,
      number,
      number,
    ];
    const at = (port: number): string => `127.0.0.1:${port}`;
    const addresses = new Map([
      [A, at(portA)],
      [B, at(portB)],
      [C, at(portC)],
    ]);
    await start(A, portA, addresses);
    await start(B, portB, addresses);
    await start(C, portC, addresses);
    await until('a leader', () => cluster.leader() !== undefined);
    const leader = (): RaftNode<number> => cluster.leader() as RaftNode<number>;
    for (let n = 0; n < 50; n++) await propose(leader(), `item ${n}`);

    // The newcomer tries to connect, and is refused, before the leader adds it.
    await start(D, portD, addresses, []);
    await until('a refusal', () => warnings.some((warning) => warning.startsWith('d: unknown_node')));
    await leader().changeMembership([{ type: 'add-voter', id: D, address: at(portD) }]);
    await until('the newcomer to have everything', () => cluster.hasAll(50, [...VOTERS, D]));
    await until('links', () => linksOf(D).length === 3 && linksOf(D).every((link) => link.endsWith(' open')));
    await until('links to the newcomer', () => VOTERS.every((id) => linksOf(id).includes('d open')));

    // The newcomer restarts at another address.
    const moved = cluster.nodes.get(D) as RaftNode<number>;
    await moved.stop();
    await start(D, portE, addresses, []);
    await leader().changeMembership([{ type: 'add-voter', id: D, address: at(portE) }]);
    await propose(leader(), 'item 50');
    await until('the moved node to have everything', () => cluster.hasAll(51, [...VOTERS, D]));

    await leader().changeMembership([{ type: 'remove', id: D }]);
    await until('no links', () => VOTERS.every((id) => !linksOf(id).some((link) => link.startsWith('d '))));
    await propose(leader(), 'item 51');
    await until('the others to go on', () => cluster.hasAll(52));
    await until('the removed node to be refused', () => linksOf(D).every((link) => !link.endsWith(' open')));
  });
});

describe('Raft over the network in memory', () => {
  it('survives loss, duplicates, reordering and a partition, in virtual time', async () => {
    const clock = new VirtualClock();
    const random = new SeededRandom(11);
    const network = new MemoryNetwork({ clock, random });
    const cluster = new Cluster(clock, random);
    for (const id of VOTERS) await cluster.start(id, network.transport(id));
    await clock.advanceUntil(() => cluster.leader() !== undefined);
    network.setConditions({
      minDelayMs: 1,
      maxDelayMs: 20,
      lossRate: 0.05,
      duplicateRate: 0.1,
      reorder: true,
    });
    const first = cluster.leader() as RaftNode<number>;
    for (let n = 0; n < 60; n++) first.propose(encoder.encode(`item ${n}`), () => undefined);
    await clock.advanceUntil(() => cluster.hasAll(60));

    const others = VOTERS.filter((id) => id !== first.status().id);
    network.isolate(first.status().id);
    await clock.advanceUntil(() => cluster.leader(others) !== undefined);
    const second = cluster.leader(others) as RaftNode<number>;
    for (let n = 60; n < 120; n++) second.propose(encoder.encode(`item ${n}`), () => undefined);
    await clock.advanceUntil(() => cluster.hasAll(120, others));
    network.heal();
    await clock.advanceUntil(() => cluster.hasAll(120));
    expect(new Set([...cluster.lists.values()].map(({ items }) => JSON.stringify(items))).size).toBe(1);
    await cluster.stop();
  });
});
