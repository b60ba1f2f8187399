import { describe, expect, it } from 'vitest';

import {
  change,
  forgetLeader,
  hold,
  names,
  release,
  stabilizeAmong,
  stabilizeWithout,
} from '../testing/internal/scripting.ts';
import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import { DEFAULT_LIMITS } from './config.ts';
import { configuration } from './configuration.ts';
import { Raft } from './raft.ts';
import { BLANK } from './state.ts';
import { logIndex, term, type NodeId } from './types.ts';

/** n1 leads, and has just sent its heartbeats. */
function ledByN1(size = 3, limits = {}): ScriptedCluster {
  const cluster = new ScriptedCluster({ size, limits });
  forgetLeader(cluster, ...cluster.nodes.map(({ id }) => id));
  cluster.elect('n1');
  cluster.tick('n1', 5);
  cluster.stabilize();
  return cluster;
}

function receivers(cluster: ScriptedCluster): string[] {
  return cluster.network.filter(({ message }) => message.type === 'heartbeat-request').map(({ to }) => to);
}

/**
 * Runs `ticks` ticks and returns the heartbeats that were sent, as tick and receiver, such as `5:n2`. `after` runs
 * after each tick.
 */
function heartbeats(cluster: ScriptedCluster, ticks: number, after = () => cluster.stabilize()): string[] {
  return Array.from({ length: ticks }).flatMap((_, tick) => {
    cluster.tick('n1');
    const sent = receivers(cluster).map((to) => `${tick + 1}:${to}`);
    after();
    return sent;
  });
}

function write(cluster: ScriptedCluster, ...cut: readonly string[]): void {
  cluster.propose('n1', 'x');
  stabilizeWithout(cluster, ...cut);
}

let reads = 0;

/** Starts a read, and returns a function that tells whether the read has been confirmed. */
function read(cluster: ScriptedCluster, name: string): () => boolean {
  const id = ++reads;
  cluster.step(name, { type: 'read', id });
  return () => cluster.node(name).reads.some((done) => done.id === id);
}

describe('heartbeats', () => {
  it('are skipped during steady appends, and resume one interval after the last append', () => {
    const cluster = ledByN1();
    expect(heartbeats(cluster, 42, () => write(cluster))).toEqual([]);
    expect(heartbeats(cluster, 5)).toEqual(['5:n2', '5:n3']);
    expect(cluster.nodes.map(({ view }) => view.commit)).toEqual([43, 43, 43]);
  });

  it('are not postponed by a single write', () => {
    const cluster = ledByN1();
    cluster.tick('n1', 4);
    write(cluster);
    expect(heartbeats(cluster, 1)).toEqual(['1:n2', '1:n3']);
  });

  it('continue to be sent to a follower that acknowledges no append', () => {
    const cluster = ledByN1();
    expect(heartbeats(cluster, 10, () => write(cluster, 'n3'))).toEqual(['5:n3', '10:n3']);
  });

  it('prevent the leader from stepping down while its followers’ disks hang', () => {
    const cluster = ledByN1(3, { electionTicks: 6 });
    heartbeats(cluster, 3, () => write(cluster));
    heartbeats(cluster, 30, () => {
      cluster.propose('n1', 'x');
      while (cluster.deliver() !== undefined);
    });
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', commit: 4 });
  });

  it('renew a lease at each interval, even during steady appends', () => {
    const cluster = ledByN1(3, { leaseMs: 400 });
    expect(heartbeats(cluster, 10, () => write(cluster))).toEqual(['5:n2', '5:n3', '10:n2', '10:n3']);
  });

  it('are realigned to the same tick after a read has shifted one follower’s heartbeat', () => {
    const cluster = ledByN1();
    heartbeats(cluster, 3, () => {
      read(cluster, 'n1');
      cluster.stabilize();
    });
    expect(heartbeats(cluster, 10)).toEqual(['3:n3', '5:n2', '5:n3', '10:n2', '10:n3']);
  });
});

describe('a read on the leader', () => {
  function confirmedBy(size: number, ...quickest: readonly string[]): ScriptedCluster {
    const cluster = ledByN1(size);
    read(cluster, 'n1');
    stabilizeAmong(cluster, 'n1', ...quickest);
    return cluster;
  }

  it('asks only the majority that confirmed the previous read', () => {
    const cluster = confirmedBy(5, 'n3', 'n5');
    const isConfirmed = read(cluster, 'n1');
    expect(receivers(cluster)).toEqual(['n3', 'n5']);
    cluster.stabilize();
    expect(isConfirmed()).toBe(true);
  });

  it('waits one tick for a silent follower, and the next read avoids that follower', () => {
    const cluster = confirmedBy(3, 'n2');
    cluster.tick('n1');
    const isConfirmed = read(cluster, 'n1');
    stabilizeWithout(cluster, 'n2');
    expect(isConfirmed()).toBe(false);
    expect(heartbeats(cluster, 1, () => stabilizeWithout(cluster, 'n2'))).toEqual(['1:n3']);
    expect(isConfirmed()).toBe(true);
    read(cluster, 'n1');
    expect(receivers(cluster)).toEqual(['n3']);
  });

  it('also sends the commit index to every follower that does not know it yet', () => {
    const cluster = confirmedBy(3, 'n2');
    write(cluster);
    read(cluster, 'n1');
    expect(receivers(cluster)).toEqual(['n2', 'n3']);
  });

  it('asks all followers if another read is already waiting', () => {
    const cluster = confirmedBy(3, 'n2');
    const both = [read(cluster, 'n1'), read(cluster, 'n1')];
    stabilizeWithout(cluster, 'n2');
    expect(both.map((isConfirmed) => isConfirmed())).toEqual([true, true]);
  });

  it('asks all followers if the nodes that confirmed the previous read are no longer a majority', () => {
    const cluster = confirmedBy(3, 'n2');
    change(cluster, 'n1', '~n2');
    cluster.stabilize();
    read(cluster, 'n1');
    expect(receivers(cluster)).toEqual(['n2', 'n3']);
  });
});

describe('a follower’s request for a read', () => {
  it('is enough to confirm the leader in a cluster of three voters', () => {
    const cluster = ledByN1();
    read(cluster, 'n2');
    cluster.deliver();
    expect(cluster.network.map(({ message }) => message.type)).toEqual(['read-response']);
  });

  it.each([
    ['one of five voters', 5, []],
    ['a learner', 3, ['~n2']],
  ])('is not enough to confirm the leader if it comes from %s', (_, size, changes) => {
    const cluster = ledByN1(size);
    if (changes.length > 0) change(cluster, 'n1', ...changes);
    cluster.stabilize();
    const isConfirmed = read(cluster, 'n2');
    stabilizeAmong(cluster, 'n1', 'n2');
    expect(isConfirmed()).toBe(false);
    heartbeats(cluster, 5);
    expect(isConfirmed()).toBe(true);
  });

  it('confirms no other read, however late it arrives', () => {
    const cluster = ledByN1();
    read(cluster, 'n2');
    const late = hold(cluster, { type: 'read-request' });
    forgetLeader(cluster, 'n2', 'n3');
    cluster.step('n3', { type: 'campaign' });
    stabilizeWithout(cluster, 'n1');
    const isConfirmed = read(cluster, 'n1');
    cluster.drop();
    release(cluster, late);
    cluster.deliver();
    expect(isConfirmed()).toBe(false);
  });

  it.each([3, 5])(
    'makes the leader send the commit index as soon as the follower holds the entry (%i nodes)',
    (size) => {
      const cluster = ledByN1(size);
      read(cluster, 'n1');
      stabilizeWithout(cluster, 'n2');
      cluster.propose('n1', 'x');
      const append = hold(cluster, { to: 'n2' });
      cluster.stabilize();
      read(cluster, 'n2');
      cluster.stabilize();
      release(cluster, append);
      cluster.stabilize();
      expect(cluster.node('n2').view.commit).toBe(2);
      write(cluster);
      read(cluster, 'n2');
      cluster.stabilize();
      expect(cluster.node('n2').view.commit).toBe(3);
    },
  );
});

it('an idle follower wakes two ticks before the shortest election timeout', () => {
  const [n1, n2] = names('n1', 'n2') as [NodeId, NodeId];
  const config = {
    ...DEFAULT_LIMITS,
    id: n2,
    bootstrap: configuration([n1, n2]),
    seed: 1,
    electionTicks: 10,
  };
  const raft = new Raft(config, BLANK);
  const message = { type: 'heartbeat-request', term: term(1), commit: logIndex(0), round: 0 } as const;
  raft.step({ type: 'receive', from: n1, message });
  expect(raft.idleTicks + 1).toBe(8);
});
