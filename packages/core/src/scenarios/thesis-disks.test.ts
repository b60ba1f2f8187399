import { describe, expect, it } from 'vitest';

import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import {
  deliver,
  fits,
  flush,
  forgetLeader,
  hold,
  only,
  release,
  stabilizeAmong,
  textsOf,
} from '../testing/internal/scripting.ts';

const LIMITS = { electionTicks: 10, heartbeatTicks: 2, keepEntries: 0, keepEntriesForSlow: 0 };

/** n1 is the leader, its disk completes no write, and `x` is committed because the followers have stored it. */
function leaderWithSlowDisk(): ScriptedCluster {
  const cluster = new ScriptedCluster({ size: 3, limits: LIMITS });
  cluster.elect('n1');
  cluster.propose('n1', 'x');
  deliver(cluster, { type: 'append-request' });
  for (const name of ['n2', 'n3']) flush(cluster, name);
  deliver(cluster, { to: 'n1', type: 'append-accepted' });
  expect(cluster.node('n1').view).toMatchObject({ commit: 2, durable: 1, last: 2 });
  return cluster;
}

describe('thesis §10.2.1: the leader’s own disk is the slowest', () => {
  it('an entry that the followers have stored is committed and applied, and survives a crash of the leader', () => {
    const cluster = leaderWithSlowDisk();
    expect(textsOf(cluster.node('n1'))).toEqual(['x']);
    cluster.crash('n1');
    cluster.restart('n1');
    expect(cluster.node('n1').view).toMatchObject({ last: 1, commit: 0 });
    forgetLeader(cluster, 'n1', 'n2', 'n3');
    // n1 has lost an entry that it committed itself, so it cannot be elected.
    cluster.step('n1', { type: 'campaign' });
    cluster.stabilize();
    expect(cluster.node('n1').view.role).not.toBe('leader');
    forgetLeader(cluster, 'n1', 'n2', 'n3');
    cluster.elect('n2');
    expect(textsOf(cluster.node('n2'))).toEqual(['x']);
    expect(cluster.node('n1').view.last).toBe(3);
  });

  it('an entry that only one follower has stored commits only once the leader has stored it too', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: LIMITS });
    cluster.elect('n1');
    cluster.propose('n1', 'x');
    deliver(cluster, { to: 'n2', type: 'append-request' });
    flush(cluster, 'n2');
    deliver(cluster, { to: 'n1', type: 'append-accepted' });
    expect(cluster.node('n1').view.commit).toBe(1);
    cluster.completeWrite('n1');
    expect(cluster.node('n1').view.commit).toBe(2);
  });

  it("a snapshot that goes beyond the leader's stored log replaces that log after a crash", () => {
    const cluster = leaderWithSlowDisk();
    expect(cluster.node('n1').snapshot()).toMatchObject({ index: 2, term: 1 });
    cluster.crash('n1');
    cluster.restart('n1');
    expect(cluster.node('n1').view).toMatchObject({ snapshot: 2, commit: 2, last: 2, firstStored: 3 });
    expect(textsOf(cluster.node('n1'))).toEqual(['x']);
    forgetLeader(cluster, 'n1', 'n2', 'n3');
    cluster.elect('n1');
    cluster.propose('n1', 'y');
    cluster.stabilize();
    expect(textsOf(cluster.node('n1'))).toEqual(['x', 'y']);
  });

  it("heartbeats, appends and the followers' acknowledgements do not wait for the leader's disk", () => {
    const cluster = leaderWithSlowDisk();
    for (let count = 0; count < 40; count++) {
      cluster.propose('n1', String(count));
      for (const { id } of cluster.nodes) cluster.tick(id);
      while (cluster.network.length > 0) {
        cluster.deliver();
        for (const name of ['n2', 'n3']) flush(cluster, name);
      }
    }
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', term: 1, durable: 1, commit: 42 });
  });
});

describe('thesis §10.2.2: appends are pipelined', () => {
  it('if one append in the middle is lost, the leader only probes and resends the missing entries', () => {
    let appends = 0;
    const cluster = new ScriptedCluster({
      size: 2,
      limits: { ...LIMITS, maxAppendBytes: 1 },
      onEffect: (node, effect) => {
        if (node === 'n1' && effect.type === 'send' && effect.message.type === 'append-request') appends++;
      },
    });
    cluster.elect('n1');
    appends = 0;
    cluster.propose('n1', ...'abcdefgh');
    expect(cluster.network.filter(fits({ type: 'append-request' }))).toHaveLength(8);
    cluster.network.splice(3, 1);
    cluster.stabilize();
    // The first three appends arrived. The follower could not attach those after the gap, so the missing entries were
    // sent again.
    expect(cluster.node('n2').view.last).toBe(9);
    expect(cluster.node('n1').view.commit).toBe(9);
    expect(appends).toBeLessThanOrEqual(8 + 8);
  });

  it("the follower's log ends up complete even if the appends arrive out of order or more than once", () => {
    for (const order of [
      [3, 2, 1, 0],
      [1, 0, 3, 2, 0, 1],
      [0, 0, 2, 2, 1, 3],
    ]) {
      const cluster = new ScriptedCluster({ size: 3, limits: { ...LIMITS, maxAppendBytes: 1 } });
      cluster.elect('n1');
      cluster.propose('n1', 'a', 'b', 'c', 'd');
      const sent = hold(cluster, { to: 'n2', type: 'append-request' });
      cluster.drop();
      release(
        cluster,
        order.flatMap((position) => sent.slice(position, position + 1)),
      );
      stabilizeAmong(cluster, 'n1', 'n2');
      cluster.tick('n1', 2);
      stabilizeAmong(cluster, 'n1', 'n2');
      expect(cluster.node('n2').view.last).toBe(5);
      expect(cluster.node('n1').view.commit).toBe(5);
    }
  });

  it('a follower acknowledges only the entries that are on its disk, however many it has received', () => {
    const cluster = new ScriptedCluster({ size: 2, limits: { ...LIMITS, maxAppendBytes: 1 } });
    cluster.elect('n1');
    const effects = cluster.propose('n1', 'a', 'b', 'c');
    expect(only(effects, 'send')).toHaveLength(3);
    deliver(cluster, { to: 'n2' });
    expect(cluster.node('n2').view).toMatchObject({ last: 4, durable: 1 });
    cluster.completeWrite('n2');
    expect(cluster.network.map(({ message }) => message)).toMatchObject([
      { type: 'append-accepted', match: 2 },
    ]);
  });
});
