import { describe, expect, it } from 'vitest';

import {
  untilInVirtualTime,
  useVirtualTime,
} from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Environment, NodePool } from '../../environment/environment.ts';
import type { ClusterMember, StateDigest } from '../../environment/system.ts';
import { FakeCluster } from '../testing/fake-system.test.support.ts';
import { awaitConvergence } from './convergence.ts';

useVirtualTime();

const never = new AbortController().signal;

/** A cluster that reports its members; the test can change the reports meanwhile. */
async function setUp() {
  const cluster = await FakeCluster.create();
  await cluster.remove();
  const members: ClusterMember[] = cluster.nodes.map(({ id }) => ({
    id,
    name: id,
    votes: true,
    leads: id === 'n1',
    active: true,
    match: 7,
    last: 7,
  }));
  const states = new Map(members.map(({ id }) => [id, { member: id, applied: 7, hash: 'h' }]));
  const running = new Set<string>();
  let looks = 0;
  const told = {
    list: async () => {
      looks += 1;
      return members;
    },
    digest: async (url: string): Promise<StateDigest> => {
      const state = states.get(url.replace('fake:', ''));
      if (state === undefined) throw new Error('no answer');
      return state;
    },
    remove: () => Promise.reject(new Error('unexpected call')),
    replace: () => Promise.reject(new Error('unexpected call')),
  };
  const pool = {
    names: ['n1', 'n2', 'n3', 'n4'],
    fate: async (node: string) => ({ runs: running.has(node) }),
  } as unknown as NodePool;
  const { nodes, system } = cluster;
  const environment = { nodes, pool, system: { ...system, members: told } } as unknown as Environment;
  return { environment, members, states, running, looks: () => looks };
}

describe('awaitConvergence', () => {
  it('reports nothing missing if all nodes are members and have the same state', async () => {
    const { environment } = await setUp();
    const ending = await awaitConvergence(environment, never);
    expect(ending?.missing).toEqual([]);
    expect(ending?.states).toHaveLength(3);
    expect(ending?.states[0]).toEqual({ node: 'n1', member: 'n1', applied: 7, hash: 'h' });
  });

  it('waits until a lagging node has caught up and a removed node has exited', async () => {
    const { environment, states, running, looks } = await setUp();
    running.add('n4');
    states.set('n3', { member: 'n3', applied: 5, hash: 'g' });
    const waiting = awaitConvergence(environment, never);
    await untilInVirtualTime('two polls of the nodes', () => looks() >= 2);
    running.delete('n4');
    states.set('n3', { member: 'n3', applied: 7, hash: 'h' });
    expect((await waiting)?.missing).toEqual([]);
  });

  it('names the nodes that do not respond', async () => {
    const { environment, states } = await setUp();
    states.delete('n2');
    expect((await awaitConvergence(environment, never, 0))?.missing).toEqual([
      'n2 does not report its state',
    ]);
  });

  it('names missing and unexpected members', async () => {
    const { environment, members, states, running } = await setUp();
    members.push({ ...(members[0] as ClusterMember), id: 'n9', name: 'n9' });
    states.set('n2', { member: 'n2..k3f9x2ab', applied: 6, hash: 'g' });
    running.add('n4');
    expect((await awaitConvergence(environment, never, 0))?.missing).toEqual([
      'n2 runs as n2..k3f9x2ab, which is not a voter',
      'the member n2 is not one of the nodes',
      'the member n9 is not one of the nodes',
      'n4 is not a member but still running',
      'some nodes are behind others',
    ]);
  });

  it('checks nothing if the system does not report its members', async () => {
    const { environment } = await setUp();
    const { members: _members, ...system } = environment.system;
    expect(await awaitConvergence({ ...environment, system }, never)).toBeUndefined();
  });
});
