import { MemoryLogStore, VirtualClock } from '@seaworthy/core/testing';
import { beforeEach, describe, expect, it, vi } from 'vitest';

import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { FakeNode } from '../testing/fake-node.ts';
import { MonitoredLogStore } from './monitored-log-store.ts';
import { NodeMonitor } from './node-monitor.ts';

describe('readiness', () => {
  let clock: VirtualClock;
  let monitor: NodeMonitor;
  const failing = (): string[] => monitor.readiness().flatMap(({ name, ok }) => (ok ? [] : name));

  beforeEach(() => {
    clock = new VirtualClock();
    const stateMachine = new KvStateMachine();
    monitor = new NodeMonitor({ clusterId: 'c', clock, stateMachine, findUrl: () => null });
    monitor.node = Object.assign(new FakeNode(stateMachine, clock), { inspect: vi.fn() });
    monitor.reads = { isServing: true, sinceFirstMs: 0 };
  });

  it('fails on a node that knows its leader but answers no reads', () => {
    monitor.reads = { isServing: false, sinceFirstMs: 60_000 };
    expect([failing(), monitor.isServing]).toEqual([['reads'], false]);
  });

  it('fails once a write has waited for the disk for 5 s, although reads succeed', () => {
    const disk = new MemoryLogStore();
    vi.spyOn(disk, 'append').mockReturnValue(new Promise(() => undefined));
    monitor.log = new MonitoredLogStore(disk, clock);
    void monitor.log.append({ hardState: null, entries: [] });
    clock.advance(4999);
    expect(failing()).toEqual([]);
    clock.advance(1);
    expect([failing(), monitor.isServing]).toEqual([['disk'], false]);
  });

  it('fails for a limited time at startup while the feature level is about to rise', () => {
    monitor.isLevelDue = () => true;
    expect(failing()).toEqual(['feature-level']);
    monitor.reads = { isServing: true, sinceFirstMs: 5000 };
    expect(failing()).toEqual([]);
  });

  it('is not lost when the upgrade of the last member lets the feature level rise', () => {
    expect(failing()).toEqual([]);
    monitor.isLevelDue = () => true;
    expect(failing()).toEqual([]);
  });
});
