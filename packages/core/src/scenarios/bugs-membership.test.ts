import { describe, expect, it } from 'vitest';

import { configuration, isJoint } from '../raft/configuration.ts';
import { nodeId, term, type NodeId } from '../raft/types.ts';
import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import {
  at,
  change,
  deliver,
  fits,
  flush,
  forgetLeader,
  hear,
  names,
  only,
  stabilizeAmong,
  stabilizeWithout,
  textsOf,
} from '../testing/internal/scripting.ts';
import { SeededRandom } from '../system/seeded-random.ts';

/** Delivers all messages, except appends that contain entries after `index`. */
function stabilizeUpTo(cluster: ScriptedCluster, index: number): void {
  cluster.stabilize(
    ({ message }) =>
      message.type !== 'append-request' || message.entries.every((entry) => entry.index <= index),
  );
}

describe('overlapping membership changes', () => {
  it('hydro#3192: removals begun by successive leaders never commit on disjoint majorities, whichever messages are lost', () => {
    let [removals, leaders] = [0, 0];
    for (let seed = 1; seed <= 120; seed++) {
      const random = new SeededRandom(seed);
      const cluster = new ScriptedCluster({ size: 4, seed });
      // Most of the time the network is split in two, so that a leader reaches only its partner. Otherwise it reaches
      // either no node or all nodes.
      const pairs = random.pick([
        ['n1 n2', 'n3 n4'],
        ['n1 n3', 'n2 n4'],
        ['n1 n4', 'n2 n3'],
      ]);
      const reach = (id: NodeId): string => {
        const own = pairs.find((pair) => pair.includes(id)) ?? id;
        return random.pick([own, own, own, id, 'n1 n2 n3 n4']);
      };
      cluster.elect('n1');
      removals += only(
        change(cluster, 'n1', `-${random.pick(['n2', 'n3', 'n4'])}`),
        'membership-accepted',
      ).length;
      stabilizeAmong(cluster, ...reach(nodeId('n1')).split(' '));
      for (let phase = 0; phase < 4; phase++) {
        const { id } = random.pick(cluster.nodes);
        for (const type of ['step-down', 'forget-leader'] as const)
          for (const other of cluster.nodes) cluster.step(other.id, { type });
        cluster.drop();
        // A leader may be asked for a change before its term has committed anything.
        const reached = reach(id);
        for (let attempt = 0; attempt < 3; attempt++) {
          cluster.step(id, { type: 'campaign' });
          cluster.stabilize(({ from, to, message }) => {
            const vote = message.type === 'vote-request' || message.type === 'vote-response';
            return vote ? random.chance(0.9) : reached.includes(from) && reached.includes(to);
          });
        }
        if (cluster.node(id).view.role !== 'leader') continue;
        leaders++;
        const begun = change(cluster, id, `-${random.pick(cluster.nodes).id}`);
        removals += only(begun, 'membership-accepted').length;
        stabilizeAmong(cluster, ...reach(id).split(' '));
      }
    }
    // Raft's properties were checked after every step. These assertions show that the runs had enough elections and
    // removals to be meaningful.
    expect(leaders).toBeGreaterThan(60);
    expect(removals).toBeGreaterThan(130);
  });

  it('etcd#11284: a second removal is refused until the first has completed, so no term gets two leaders', () => {
    const cluster = new ScriptedCluster({ size: 5 });
    cluster.elect('n1');
    expect(only(change(cluster, 'n1', '-n5'), 'membership-accepted')).toHaveLength(1);
    for (const allowed of [2, 3]) {
      expect(only(change(cluster, 'n1', '-n4'), 'membership-refused')).toMatchObject([
        { reason: 'in_progress' },
      ]);
      stabilizeUpTo(cluster, allowed);
      cluster.tick('n1', 5);
    }
    // n4 and n5 may not know of the removals, but they are not a majority of any configuration that is in effect on any
    // node.
    forgetLeader(cluster, 'n4', 'n5');
    for (let attempt = 0; attempt < 3; attempt++) {
      cluster.step('n4', { type: 'campaign' });
      stabilizeAmong(cluster, 'n4', 'n5');
      expect(cluster.node('n4').view.role).not.toBe('leader');
    }
    cluster.elect('n1');
    cluster.stabilize();
    expect(cluster.node('n1').view.configuration).toEqual(configuration(names('n1', 'n2', 'n3', 'n4')));
    expect(only(change(cluster, 'n1', '-n4'), 'membership-accepted')).toHaveLength(1);
    cluster.stabilize();
    expect(cluster.node('n1').view.configuration).toEqual(configuration(names('n1', 'n2', 'n3')));
  });

  it('openraft (interleaved changes): the cluster always leaves a joint configuration, even if other changes are requested and the leader crashes', () => {
    const cluster = new ScriptedCluster({ size: 3, spares: 1 });
    cluster.elect('n1');
    change(cluster, 'n1', '+n4', '-n3');
    stabilizeUpTo(cluster, 3);
    expect(cluster.node('n1').view).toMatchObject({ commit: 3, configurationIndex: 4 });
    for (const word of ['-n2', '~n4', '+n3', '-n4']) {
      const [refused] = only(change(cluster, 'n1', word), 'membership-refused');
      expect(refused?.reason).toBe('in_progress');
    }
    cluster.crash('n1');
    expect(isJoint(cluster.node('n2').view.configuration)).toBe(true);
    forgetLeader(cluster, 'n2', 'n3', 'n4');
    cluster.elect('n2');
    cluster.restart('n1');
    cluster.tick('n2', 5);
    cluster.stabilize();
    for (const name of ['n1', 'n2', 'n4'])
      expect(cluster.node(name).view.configuration).toEqual(configuration(names('n1', 'n2', 'n4')));
  });

  it('camunda#60086: a new leader that finds a joint configuration in its log stays in that configuration until it has committed', () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.elect('n1');
    change(cluster, 'n1', '-n3');
    deliver(cluster, { to: 'n2', type: 'append-request' });
    flush(cluster, 'n2');
    cluster.crash('n1');
    cluster.restart('n1');
    cluster.crash('n2');
    cluster.restart('n2');
    expect(cluster.node('n2').view).toMatchObject({ commit: 0, configurationIndex: 2 });
    forgetLeader(cluster, 'n1', 'n3');
    cluster.step('n2', { type: 'campaign' });
    stabilizeUpTo(cluster, 2);
    expect(cluster.node('n2').view).toMatchObject({ role: 'leader', commit: 0, last: 3 });
    expect(isJoint(cluster.node('n2').view.configuration)).toBe(true);
    cluster.tick('n2', 5);
    cluster.stabilize();
    expect(cluster.node('n2').view.commit).toBe(4);
    expect(cluster.node('n2').view.configuration).toEqual(configuration(names('n1', 'n2')));
  });
});

describe('leaders and members that leave', () => {
  it('etcd#11038: a removed leader sends no more messages, and starts no election', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: { removedLeader: 'step-down' } });
    cluster.elect('n1');
    change(cluster, 'n1', '-n1');
    cluster.stabilize();
    expect(cluster.node('n1').view).toMatchObject({ role: 'follower', configurationIndex: 3, commit: 3 });
    cluster.tick('n1', 500);
    expect(cluster.network).toEqual([]);
    expect(cluster.node('n1').view.role).toBe('follower');
  });

  it('etcd-io/raft#77, #79: a demoted leader keeps leading during the joint configuration, and steps down when that configuration ends', () => {
    const cluster = new ScriptedCluster({ size: 3, spares: 1, limits: { removedLeader: 'step-down' } });
    cluster.elect('n1');
    change(cluster, 'n1', '~n1', '+n4');
    stabilizeUpTo(cluster, 3);
    const { commit, role, configuration: current } = cluster.node('n1').view;
    // The joint configuration is committed, and n1 is only an outgoing voter. It continues to lead, and accepts
    // proposals.
    expect([commit, role, current.learners]).toEqual([3, 'leader', names('n1')]);
    expect(only(cluster.propose('n1', 'x'), 'proposed')).toHaveLength(1);
    cluster.stabilize();
    cluster.tick('n1', 5);
    cluster.stabilize();
    expect(cluster.node('n1').view.role).toBe('follower');
    forgetLeader(cluster, 'n2', 'n3');
    cluster.elect('n4');
    expect(cluster.node('n4').view.configuration).toEqual(
      configuration(names('n2', 'n3', 'n4'), names('n1')),
    );
    expect(textsOf(cluster.node('n4'))).toEqual(['x']);
  });

  it("openraft#1805: a promoted learner obeys the leader's request to campaign only once its promotion is on its disk", () => {
    const cluster = new ScriptedCluster({ size: 1, learners: 1 });
    cluster.elect('n1');
    change(cluster, 'n1', '+n2');
    // n2 has caught up. The joint configuration, in which n2 is a voter, is only in n1's log.
    stabilizeUpTo(cluster, 2);
    const { last, configuration: current } = cluster.node('n1').view;
    expect([last, current.voters]).toEqual([3, names('n1', 'n2')]);
    const call = { type: 'timeout-now', term: term(1), last: at(3, 1) } as const;
    hear(cluster, 'n2', 'n1', call);
    expect(cluster.node('n2').view.role).toBe('follower');
    cluster.tick('n1', 5);
    deliver(cluster, { to: 'n2', type: 'heartbeat-request' });
    deliver(cluster, { from: 'n2', type: 'heartbeat-response' });
    for (let count = 0; cluster.node('n2').view.last < 3 && count < 9; count++) {
      deliver(cluster, { to: 'n2', type: 'append-request' });
      if (cluster.network.some(fits({ from: 'n2' }))) deliver(cluster, { from: 'n2' });
    }
    expect(cluster.node('n2').view).toMatchObject({ last: 3, durable: 2 });
    hear(cluster, 'n2', 'n1', call);
    expect(cluster.node('n2').view.role).toBe('follower');
    flush(cluster, 'n2');
    hear(cluster, 'n2', 'n1', call);
    expect(cluster.node('n2').view.role).toBe('candidate');
  });

  it("openraft#1808: the configuration in a snapshot replaces the follower's configuration, even an uncommitted one", () => {
    const limits = { keepEntries: 0, keepEntriesForSlow: 0 };
    const cluster = new ScriptedCluster({ size: 3, spares: 1, limits });
    cluster.elect('n1');
    // n3 believes that it is being removed, because of a configuration that only n3 and n1 ever held.
    change(cluster, 'n1', '-n3');
    deliver(cluster, { to: 'n3', type: 'append-request' });
    flush(cluster, 'n3');
    cluster.crash('n1');
    cluster.crash('n3');
    cluster.restart('n1');
    forgetLeader(cluster, 'n1', 'n2');
    cluster.step('n2', { type: 'campaign' });
    stabilizeWithout(cluster, 'n3');
    change(cluster, 'n2', '+n4');
    cluster.propose('n2', 'x');
    stabilizeWithout(cluster, 'n3');
    cluster.node('n2').snapshot();
    cluster.restart('n3');
    expect(cluster.node('n3').view.configuration.outgoing).toEqual(names('n1', 'n2', 'n3'));
    for (let count = 0; count < 3; count++) {
      cluster.tick('n2', 5);
      cluster.stabilize();
    }
    const members = configuration(names('n1', 'n2', 'n3', 'n4'));
    expect(cluster.node('n3').view.snapshot).toBe(cluster.node('n2').view.snapshot);
    expect(cluster.node('n3').view.configuration).toEqual(members);
    cluster.step('n3', { type: 'campaign' });
    flush(cluster, 'n3');
    expect(cluster.network.map(({ to }) => to)).toEqual(names('n1', 'n2', 'n4'));
    cluster.drop();
    cluster.crash('n3');
    cluster.restart('n3');
    expect(cluster.node('n3').view.configuration).toEqual(members);
  });

  it('openraft#1810: a follower that never answers delays no commit, and is sent no further appends after the first', () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.step('n1', { type: 'campaign' });
    stabilizeWithout(cluster, 'n3');
    let appends = 0;
    for (let count = 0; count < 100; count++) {
      cluster.propose('n1', 'x');
      cluster.tick('n1');
      appends += cluster.network.filter(fits({ to: 'n3', type: 'append-request' })).length;
      stabilizeWithout(cluster, 'n3');
    }
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', commit: 101 });
    expect(appends).toBe(0);
  });
});

describe('a leadership transfer ends', () => {
  const ENDS: Readonly<Record<string, (cluster: ScriptedCluster) => void>> = {
    'by the election timeout': (cluster) => {
      for (let count = 0; count < 10; count++) {
        cluster.tick('n1');
        stabilizeAmong(cluster, 'n1', 'n3');
      }
      expect(cluster.node('n1').view.role).toBe('leader');
    },
    'because the leader heard of a newer term': (cluster) =>
      void hear(cluster, 'n1', 'n3', { type: 'heartbeat-response', term: term(7), round: 0 }),
    'because the leader steps down': (cluster) => void cluster.step('n1', { type: 'step-down' }),
    'because another one begins': (cluster) =>
      void cluster.step('n1', { type: 'transfer', to: nodeId('n3') }),
  };

  for (const [how, end] of Object.entries(ENDS)) {
    it(`hashicorp/raft#696, #413, #487, #570, #581: ${how}, and the leader accepts proposals afterwards`, () => {
      let ended = 0;
      const cluster = new ScriptedCluster({
        size: 3,
        limits: { electionTicks: 10, heartbeatTicks: 2 },
        onEffect: (_, effect) => (ended += effect.type === 'transfer-ended' ? 1 : 0),
      });
      cluster.elect('n1');
      cluster.propose('n1', 'a');
      cluster.step('n1', { type: 'transfer', to: nodeId('n2') });
      cluster.drop();
      expect(only(cluster.propose('n1', 'b'), 'refused')).toMatchObject([{ reason: 'busy' }]);
      expect(ended).toBe(0);
      end(cluster);
      expect(ended).toBe(1);
      cluster.drop();
      for (const { id, view } of cluster.nodes) if (view.role !== 'leader') forgetLeader(cluster, id);
      if (cluster.node('n1').view.role === 'leader') {
        cluster.tick('n1', 12);
        cluster.drop();
        forgetLeader(cluster, 'n1');
      }
      cluster.step('n1', { type: 'campaign' });
      cluster.stabilize();
      expect(cluster.node('n1').view).toMatchObject({ role: 'leader', transferTo: null });
      expect(only(cluster.propose('n1', 'c'), 'proposed')).toHaveLength(1);
      cluster.stabilize();
      expect(textsOf(cluster.node('n1'))).toEqual(['a', 'c']);
    });
  }

  it('hashicorp/raft#696: at once if the target is an unknown node, the leader itself, a learner, or a voter that is being removed', () => {
    const cluster = new ScriptedCluster({ size: 3, learners: 1 });
    cluster.elect('n1');
    change(cluster, 'n1', '-n3');
    for (const to of names('n9', 'n1', 'n4', 'n3')) {
      const effects = cluster.step('n1', { type: 'transfer', to });
      expect(effects, to).toEqual([{ type: 'transfer-ended' }]);
      expect(cluster.node('n1').view.transferTo).toBeNull();
    }
    expect(only(cluster.propose('n1', 'x'), 'proposed')).toHaveLength(1);
    // While a transfer is in progress, membership changes are refused.
    cluster.stabilize();
    cluster.propose('n1', 'y');
    cluster.step('n1', { type: 'transfer', to: nodeId('n2') });
    expect(only(change(cluster, 'n1', '-n2'), 'membership-refused')).toMatchObject([
      { reason: 'in_progress' },
    ]);
  });
});
