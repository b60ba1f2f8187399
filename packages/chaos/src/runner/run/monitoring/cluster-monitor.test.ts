import { describe, expect, it } from 'vitest';

import {
  untilInVirtualTime,
  useVirtualTime,
} from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { NodeStatus, SystemUnderTest } from '../../environment/system.ts';
import { Recorder } from '../../history/recorder.ts';
import { noteOf } from '../../history/run-notes.ts';
import { ClusterMonitor } from './cluster-monitor.ts';

useVirtualTime();

const never = new AbortController().signal;

function setUp(status: (node: string, signal: AbortSignal) => Promise<NodeStatus>, writtenAt = () => -1) {
  const system: SystemUnderTest = {
    name: 'scripted',
    electionTimeoutMs: 100,
    runtime: 'native',
    command: () => ({ argv: [] }),
    status: (url, signal) => status(url.replace('fake:', ''), signal),
  };
  const nodes = ['n1', 'n2'].map(addressOf);
  const readClock = (node: string) =>
    node === 'n1'
      ? Promise.resolve({ wallOffsetMs: 5, monotonicOffsetMs: 1, uncertaintyMs: 0 })
      : Promise.reject(new Error('down'));
  const recorder = new Recorder({ write: () => undefined, end: () => Promise.resolve() });
  const watcher = new ClusterMonitor({
    environment: { system, nodes, readClock },
    recorder,
    writtenAt,
    intervalMs: 1,
    clockIntervalMs: 1,
  });
  return { watcher, recorder, nodes };
}

function addressOf(id: string) {
  return { id, clientUrl: `fake:${id}` };
}

describe('ClusterMonitor', () => {
  it('records every new leader once, and never records an earlier leader again', async () => {
    const roles = new Map([
      ['n1', { role: 'leader', term: 1 }],
      ['n2', { role: 'follower', term: 1 }],
    ]);
    const { watcher, recorder } = setUp((node) => {
      const role = roles.get(node);
      return role === undefined ? Promise.reject(new Error('down')) : Promise.resolve({ node, ...role });
    });
    watcher.start();
    expect(await watcher.waitForLeader(5000, never)).toEqual({ node: 'n1', term: 1 });
    roles.set('n2', { role: 'leader', term: 2 });
    await untilInVirtualTime('n2 to be seen as the leader', () => watcher.leader?.node === 'n2');
    roles.delete('n2');
    await untilInVirtualTime('n1 to be seen as the leader', () => watcher.leader?.node === 'n1');
    roles.set('n2', { role: 'leader', term: 2 });
    await untilInVirtualTime('n2 to be seen as the leader', () => watcher.leader?.node === 'n2');
    await watcher.stop();
    expect(recorder.events.map(({ value }) => value)).toEqual([
      { kind: 'leader', node: 'n1', term: 1, description: 'n1 is the leader in term 1' },
      { kind: 'leader', node: 'n2', term: 2, description: 'n2 is the leader in term 2' },
    ]);
    expect(new Set(watcher.clocks.map(({ node }) => node))).toEqual(new Set(['n1']));
  });

  it('records a leader of an older term as stale only once it has accepted a write', async () => {
    let [writtenAt, polls] = [-1, 0];
    const { watcher, recorder } = setUp(
      async (node) => (polls++, { node, role: 'leader', term: node === 'n1' ? 1 : 2 }),
      () => writtenAt,
    );
    const stale = () => recorder.events.map(noteOf).filter((note) => note?.kind === 'stale-leader');
    watcher.start();
    await untilInVirtualTime('ten polls', () => polls > 10);
    expect(stale()).toEqual([]);
    [writtenAt, polls] = [recorder.now(), 0];
    await untilInVirtualTime('ten more polls', () => polls > 10);
    await watcher.stop();
    expect(stale()).toMatchObject([{ node: 'n1', term: 1, at: writtenAt }]);
  });

  it('treats the latest node to claim leadership as the leader in a system without terms', async () => {
    const leaders = ['n1'];
    const { watcher } = setUp(async (node) => ({
      node,
      role: leaders.includes(node) ? 'leader' : 'member',
      term: 0,
    }));
    watcher.start();
    expect(await watcher.waitForLeader(5000, never)).toEqual({ node: 'n1', term: 0 });
    leaders.push('n2');
    await untilInVirtualTime('n2 to be seen as the leader', () => watcher.leader?.node === 'n2');
    await watcher.stop();
  });

  it('records no failover when the newer of two self-declared leaders misses a poll', async () => {
    const roles = new Map([['n1', 'leader']]);
    const { watcher, recorder } = setUp((node) => {
      const role = roles.get(node);
      return role === undefined
        ? Promise.reject(new Error('late'))
        : Promise.resolve({ node, role, term: 0 });
    });
    const untilLeads = (node: string) =>
      untilInVirtualTime(`${node} to lead`, () => watcher.leader?.node === node);
    const noted = () => recorder.events.map(({ value }) => (value as { node: string }).node);
    watcher.start();
    await untilLeads('n1');
    roles.set('n2', 'leader');
    await untilLeads('n2');
    roles.delete('n2');
    await untilLeads('n1');
    expect(noted()).toEqual(['n1', 'n2']);
    roles.set('n2', 'member');
    await untilInVirtualTime('n1 to be noted again', () => noted().length === 3);
    await watcher.stop();
  });

  it('polls a node that joins later, and stops polling a node that has left', async () => {
    const { watcher, nodes } = setUp((node) =>
      Promise.resolve({ node, role: node === 'n1' ? 'follower' : 'leader', term: Number(node.slice(1)) }),
    );
    watcher.start();
    await untilInVirtualTime('n2 to be seen as the leader', () => watcher.leader?.node === 'n2');
    nodes.push(addressOf('n3'));
    await untilInVirtualTime('n3 to be seen as the leader', () => watcher.leader?.node === 'n3');
    nodes.pop();
    await untilInVirtualTime('n2 to be seen as the leader', () => watcher.leader?.node === 'n2');
    await watcher.stop();
  });

  it('does not wait for a node that never answers', async () => {
    const { watcher } = setUp((node, signal) =>
      node === 'n1'
        ? new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('late'))))
        : Promise.resolve({ node, role: 'leader', term: 4 }),
    );
    watcher.start();
    expect(await watcher.waitForLeader(5000, never)).toEqual({ node: 'n2', term: 4 });
    await watcher.stop();
  });

  it('stops waiting for a leader after the timeout, or when interrupted', async () => {
    const { watcher } = setUp((node) => Promise.resolve({ node, role: 'follower', term: 0 }));
    watcher.start();
    await expect(watcher.waitForLeader(20, never)).rejects.toMatchObject({
      code: 'no_leader',
      retryable: true,
    });
    const interrupt = new AbortController();
    const waiting = watcher.waitForLeader(60_000, interrupt.signal);
    interrupt.abort(new Error('enough'));
    await expect(waiting).rejects.toThrow('enough');
    await watcher.stop();
  });
});
