import { nodeId } from '@seaworthy/core';
import { SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { settlePromises } from '@seaworthy/core/internal/testing';
import { MemoryNetwork, type MemoryTransport } from '@seaworthy/transport-ws/testing';
import { expect, it, onTestFinished, vi } from 'vitest';

import type { Headroom } from '../admission/headroom.ts';
import { MemoryNode } from '../test-cluster/memory-node.ts';
import { fakeMemory } from '../testing/fake-memory.ts';

const MIB = 1_048_576;

it('the quota follows the memory of running members', async () => {
  const clock = new VirtualClock();
  const network = new MemoryNetwork({ clock, random: new SeededRandom(1) });
  const transports = vi.spyOn(network, 'transport');
  const nodes = ['n1', 'n2', 'n3'].map((name) => new MemoryNode(name, network));
  const members = new Map(nodes.map(({ name, peerAddress }) => [name, peerAddress]));
  const headrooms = new Map<MemoryNode, Headroom>();
  const tick = async (): Promise<void> => {
    clock.advance(20);
    for (const { server } of nodes) server?.reportMemory();
    await settlePromises();
  };
  const finish = async (work: Promise<unknown>): Promise<void> => {
    let isDone = false;
    const done = work.finally(() => (isDone = true));
    while (!isDone) await tick();
    await done;
  };
  const start = async (node: MemoryNode): Promise<void> => {
    const { headroom } = fakeMemory(clock);
    headrooms.set(node, headroom);
    const timing = { heartbeatMs: 100, electionTimeoutMs: 500 };
    await node.start({ ...timing, clock, members, headroom, memoryBytes: headroom.limitBytes });
    await node.server?.ready();
  };
  const resize = (node: MemoryNode, mebibytes: number): void => {
    (headrooms.get(node) as Headroom).limitBytes = mebibytes * MIB;
  };
  const leader = (): MemoryNode => nodes.find(({ server }) => server?.service.leads) as MemoryNode;
  const quotaAfter = async (ms: number): Promise<number> => {
    for (const end = clock.monotonicNow() + ms; clock.monotonicNow() < end;) await tick();
    return (leader().server?.status()?.quota?.bytes ?? NaN) / MIB;
  };
  onTestFinished(() => finish(Promise.all(nodes.map((node) => node.stop()))));
  await finish(Promise.all(nodes.map(start)));
  const [follower, successor] = nodes.filter((node) => node !== leader()) as [MemoryNode, MemoryNode];
  expect(await quotaAfter(2_000)).toBe(83);

  for (const node of nodes) resize(node, 1_024);
  expect(await quotaAfter(2_000), 'all were raised').toBe(228);
  resize(leader(), 768);
  expect(await quotaAfter(2_000), 'the leader was lowered').toBe(156);
  resize(follower, 640);
  expect(await quotaAfter(2_000), 'a follower was lowered').toBe(120);
  void leader().server?.node?.transferLeadership(nodeId(successor.name));
  expect([await quotaAfter(2_000), leader().name]).toEqual([120, successor.name]);

  const asks = transports.mock.results.map(({ value }) =>
    vi.spyOn(value as MemoryTransport, 'ask').mockRejectedValue(new Error('lost')),
  );
  resize(follower, 448);
  expect(await quotaAfter(2_000), 'the report was lost').toBe(120);
  for (const ask of asks) ask.mockRestore();
  expect(await quotaAfter(12_000), 'the report was repeated').toBe(63);

  await finish(follower.stop().then(() => start(follower)));
  expect(await quotaAfter(2_000), 'the follower has restarted').toBe(83);
});
