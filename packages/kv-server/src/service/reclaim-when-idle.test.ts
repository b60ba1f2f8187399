import type { NodeEvent } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { FakeNode } from '../testing/fake-node.ts';
import { reclaimWhenIdle } from './reclaim-when-idle.ts';

it('after a write, the server reclaims memory every second until no garbage is left', () => {
  const [clock, machine] = [new VirtualClock(), new KvStateMachine()];
  const node = new FakeNode(machine, clock);
  const reclaim = vi.spyOn(machine.store, 'reclaim');
  reclaimWhenIdle(clock, clock, machine, node);
  clock.advance(10_000);
  expect(reclaim).toHaveBeenCalledTimes(1);
  vi.spyOn(machine.store, 'hasWaste', 'get').mockReturnValue(true);
  node.emit({ type: 'progress' } as NodeEvent);
  clock.advance(3_000);
  expect(reclaim).toHaveBeenCalledTimes(4);
});
