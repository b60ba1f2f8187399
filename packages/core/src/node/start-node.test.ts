import { describe, expect, it } from 'vitest';

import type { StateMachine, Transport } from '../ports/index.ts';
import { configuration } from '../raft/configuration.ts';
import { logIndex, nodeId, term, type NodeId } from '../raft/types.ts';
import { MemoryHub } from '../testing/memory-hub.ts';
import { MemoryLogStore } from '../testing/memory-log-store.ts';
import { MemorySnapshotStore } from '../testing/memory-snapshot-store.ts';
import { commandAt } from '../testing/internal/scripting.ts';
import { SeededRandom } from '../system/seeded-random.ts';
import { VirtualClock } from '../testing/virtual-clock.ts';
import { checkedChunks } from './capture.ts';
import type { RaftNode } from './raft-node.ts';
import { startNode } from './start-node.ts';
import type { NodeEvent, NodeOptions } from './types.ts';

const [a, b, c] = ['a', 'b', 'c'].map(nodeId) as [NodeId, NodeId, NodeId];

class Counter implements StateMachine<unknown> {
  apply(commands: readonly unknown[]): readonly unknown[] {
    return commands.map(() => 1);
  }

  snapshot(): Uint8Array {
    return new Uint8Array(1);
  }

  async restore(): Promise<void> {
    // There is no state to restore.
  }
}

function setUp() {
  const clock = new VirtualClock();
  const hub = new MemoryHub(clock);
  const events: NodeEvent[] = [];
  const logStore = new MemoryLogStore();
  const snapshotStore = new MemorySnapshotStore();
  const start = (id: NodeId, options: Partial<NodeOptions<unknown>> = {}): Promise<RaftNode<unknown>> =>
    startNode({
      id,
      voters: [a],
      logStore,
      snapshotStore,
      transport: hub.transport(id),
      stateMachine: new Counter(),
      clock,
      random: new SeededRandom(1),
      onEvent: (event) => events.push(event),
      ...options,
    });
  const until = (condition: () => boolean): Promise<void> => clock.advanceUntil(condition, 60_000, 5);
  const leads = (node: RaftNode<unknown>): Promise<void> => until(() => node.status().role === 'leader');
  return { hub, events, logStore, start, until, leads };
}

describe('a node', () => {
  it.each([
    ['a command', (commands: readonly unknown[]) => commands.map(() => Promise.resolve(1))],
    ['all commands', () => Promise.resolve([1]) as unknown as readonly unknown[]],
  ])('fails and stops leading if apply() returns a promise for %s', async (_, apply) => {
    const { events, start, until, leads } = setUp();
    const node = await start(a, { stateMachine: Object.assign(new Counter(), { apply }) });
    await leads(node);
    node.propose(new Uint8Array(1), () => undefined);
    await until(() => events.at(-1)?.type === 'failed');
    expect(events.at(-1)).toMatchObject({
      error: { code: 'invalid_argument', message: expect.stringMatching(/returned a promise/) as string },
    });
    expect(node.status()).toMatchObject({ role: 'follower', leader: null });
    await node.stop();
  });

  it('ignores the option voters once a membership is stored', async () => {
    const { events, logStore, start, until, leads } = setUp();
    await expect(start(a, { voters: [b, c] })).rejects.toMatchObject({
      code: 'invalid_argument',
      message: expect.stringMatching(/a is not among the voters b, c/) as string,
    });
    const node = await start(a);
    await leads(node);
    node.propose(new Uint8Array(1), () => undefined);
    await until(() => node.status().applied === 2);
    expect(await node.takeSnapshot()).toBe(true);
    await node.stop();
    const again = await start(a, { voters: [b, c], logStore: new MemoryLogStore(logStore) });
    await leads(again);
    expect(again.status().voters).toEqual([a]);
    expect(events.some(({ type }) => type === 'removed')).toBe(false);
    await again.stop();
  });

  it('passes the addresses of the initial members on to members that are added later', async () => {
    const { hub, start, until, leads } = setUp();
    await expect(start(a, { addresses: { b: '10.0.0.2:7000' } })).rejects.toMatchObject({
      code: 'invalid_argument',
    });
    const node = await start(a, { addresses: { a: '10.0.0.1:7000' } });
    await leads(node);
    const told: (string | null | undefined)[] = [];
    const transport: Transport = hub.transport(b);
    const setPeers = transport.setPeers.bind(transport);
    transport.setPeers = (peers) => {
      told.push(peers.get(a));
      setPeers(peers);
    };
    const newcomer = await start(b, {
      voters: [],
      transport,
      logStore: new MemoryLogStore(),
      snapshotStore: new MemorySnapshotStore(),
    });
    const added = node.changeMembership([{ type: 'add-learner', id: b, address: '10.0.0.2:7000' }]);
    await until(() => newcomer.status().learners.length === 1);
    await added;
    expect(told.at(-1)).toBe('10.0.0.1:7000');
    await Promise.all([node.stop(), newcomer.stop()]);
  });
});

describe('a node that starts from a large snapshot', () => {
  it('takes the size of that snapshot into account when it schedules the next one', async () => {
    const { start, until, logStore } = setUp();
    const snapshotStore = new MemorySnapshotStore();
    const mib = new Uint8Array(1_048_576);
    const meta = { index: logIndex(1), term: term(1), id: 's1', configuration: configuration([a]) };
    await snapshotStore.write(meta, checkedChunks(mib));
    // After a snapshot of 16 MiB, the log may grow to at least 96 MiB. If the snapshot's size were unknown, the limit
    // would be at most 80 MiB.
    snapshotStore.read = async function* () {
      for (let count = 0; count < 16; count++) yield await Promise.resolve(mib);
    };
    const entries = Array.from({ length: 90 }, (_, at) => ({ ...commandAt(at + 2, 1), data: mib }));
    const hardState = { term: term(1), votedFor: null };
    logStore.load = () => Promise.resolve({ hardState, base: meta, entries });
    logStore.append = (write) => Promise.resolve(void entries.push(...(write.entries as typeof entries)));
    logStore.read = (from, through) => Promise.resolve(entries.slice(from - 2, through - 1));
    const stateMachine: StateMachine<unknown> = new Counter();
    stateMachine.restore = async (chunks) => {
      for await (const chunk of chunks) void chunk;
    };
    const node = await start(a, { stateMachine, snapshotStore });
    await until(() => node.status().applied > 91);
    expect(node.status().snapshot).toBe(1);
    await node.stop();
  });
});
