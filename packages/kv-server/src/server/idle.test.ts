import { SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { settlePromises } from '@seaworthy/core/internal/testing';
import { MemoryNetwork } from '@seaworthy/transport-ws/testing';
import { expect, it } from 'vitest';

import { MemoryNode } from '../test-cluster/memory-node.ts';

it('an idle leader wakes for its heartbeats, and for little else', async () => {
  const clock = new VirtualClock();
  const wakeUps = new Set<number>();
  const schedule = clock.schedule.bind(clock);
  clock.schedule = (delayMs, run) =>
    schedule(delayMs, () => {
      wakeUps.add(clock.monotonicNow());
      run();
    });
  const tick = async (): Promise<void> => {
    clock.advance(7);
    await settlePromises();
  };
  const finish = async (work: Promise<unknown> | undefined): Promise<void> => {
    let isDone = false;
    const done = work?.finally(() => (isDone = true));
    while (!isDone) await tick();
    await done;
  };
  const pass = async (ms: number): Promise<void> => {
    for (const end = clock.monotonicNow() + ms; clock.monotonicNow() < end;) await tick();
  };
  const node = new MemoryNode('n1', new MemoryNetwork({ clock, random: new SeededRandom(1) }));
  await finish(node.start({ clock, heartbeatMs: 100, electionTimeoutMs: 500, memoryBytes: 8 * 2 ** 30 }));
  await finish(node.server?.ready());
  await pass(12_000);
  wakeUps.clear();
  await pass(10_000);
  const perSecond = wakeUps.size / 10;
  await finish(node.stop());
  expect(perSecond).toBeGreaterThanOrEqual(10);
  expect(perSecond).toBeLessThan(16);
});
