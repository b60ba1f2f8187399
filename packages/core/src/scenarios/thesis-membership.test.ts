import { describe, expect, it } from 'vitest';

import { configuration, isJoint } from '../raft/configuration.ts';
import type { Configuration } from '../raft/types.ts';
import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import {
  change,
  deliver,
  fits,
  flush,
  forgetLeader,
  names,
  only,
  stabilizeAmong,
  stabilizeWithout,
  textsOf,
} from '../testing/internal/scripting.ts';

const LIMITS = { electionTicks: 10, heartbeatTicks: 2, keepEntries: 0, keepEntriesForSlow: 0 };

function configurationOf(cluster: ScriptedCluster, name: string): Configuration {
  return cluster.node(name).view.configuration;
}

/** Ticks every live node `ticks` times, and delivers all messages after each tick. */
function pass(cluster: ScriptedCluster, ticks: number): void {
  for (let count = 0; count < ticks; count++) {
    for (const { id, alive } of cluster.nodes) if (alive) cluster.tick(id);
    cluster.stabilize();
  }
}

describe('thesis §4.2.1: newcomers catch up before they vote', () => {
  it('a newcomer that keeps falling behind becomes a voter after the first catch-up round that is short enough', () => {
    const cluster = new ScriptedCluster({ size: 1, spares: 1, limits: LIMITS });
    cluster.elect('n1');
    change(cluster, 'n1', '+n2');
    cluster.stabilize(({ message }) => message.type !== 'append-accepted');
    for (let round = 0; round < 3; round++) {
      // Enough is proposed during each round of 15 ticks that the next round has entries to replicate.
      for (let count = 0; count < 15; count++) {
        cluster.tick('n1');
        cluster.propose('n1', `${round}/${count}`);
        flush(cluster, 'n1');
        cluster.drop(fits({ type: 'append-accepted' }));
        cluster.stabilize(({ message }) => message.type !== 'append-accepted');
      }
      cluster.tick('n1', 2);
      // One acknowledgement ends the round, but the round took too long for n2 to become a voter.
      while (!cluster.network.some(fits({ from: 'n2', type: 'append-accepted' }))) {
        if (cluster.node('n2').pendingWrites > 0) cluster.completeWrite('n2');
        else cluster.deliver();
      }
      deliver(cluster, { from: 'n2', type: 'append-accepted' });
      cluster.drop();
      expect(configurationOf(cluster, 'n1').voters, `after round ${round}`).toEqual(names('n1'));
    }
    cluster.propose('n1', 'last');
    pass(cluster, 4);
    expect(configurationOf(cluster, 'n1')).toEqual(configuration(names('n1', 'n2')));
  });

  // The first catch-up round can take longer than an election timeout, as the transfer of a snapshot does. If nothing
  // is proposed afterwards, the leader sends the newcomer no more appends, so no acknowledgement ends a second, shorter
  // round. The newcomer must become a voter all the same.
  it('a newcomer whose snapshot transfer was slow becomes a voter even if the leader has no new entries to send', () => {
    const cluster = new ScriptedCluster({ size: 1, spares: 1, limits: LIMITS });
    cluster.elect('n1');
    cluster.propose('n1', 'a', 'b');
    cluster.stabilize();
    cluster.node('n1').snapshot();
    change(cluster, 'n1', '+n2');
    for (let count = 0; count < 15; count++) {
      cluster.tick('n1');
      flush(cluster, 'n1');
      while (cluster.network.length > 0) {
        cluster.deliver();
        flush(cluster, 'n2');
      }
    }
    cluster.stabilize();
    expect(cluster.node('n1').view.peers).toMatchObject([{ id: 'n2', match: cluster.node('n1').view.last }]);
    pass(cluster, 100);
    expect(configurationOf(cluster, 'n1')).toEqual(configuration(names('n1', 'n2')));
  });

  it('an unreachable newcomer does not become a voter or delay commits, and the change can be cancelled', () => {
    const cluster = new ScriptedCluster({ size: 3, spares: 1, limits: LIMITS });
    cluster.elect('n1');
    cluster.crash('n4');
    change(cluster, 'n1', '+n4', '-n3');
    cluster.crash('n2');
    for (let count = 0; count < 50; count++) {
      cluster.propose('n1', String(count));
      cluster.tick('n1');
      stabilizeAmong(cluster, 'n1', 'n3');
    }
    // n1 and n3 are still a majority of three, although n3 is to be removed. The voters do not change until n4 has
    // caught up.
    expect(textsOf(cluster.node('n1'))).toHaveLength(50);
    expect(configurationOf(cluster, 'n1')).toMatchObject({
      voters: names('n1', 'n2', 'n3'),
      learners: names('n4'),
      target: { voters: names('n1', 'n2', 'n4') },
    });
    expect(only(change(cluster, 'n1', '-n4', '+n3'), 'membership-accepted')).toHaveLength(1);
    stabilizeAmong(cluster, 'n1', 'n3');
    expect(configurationOf(cluster, 'n1')).toEqual(configuration(names('n1', 'n2', 'n3')));
  });

  it('the next leader continues a change that is waiting for a newcomer', () => {
    const cluster = new ScriptedCluster({ size: 3, spares: 1, limits: LIMITS });
    cluster.elect('n1');
    change(cluster, 'n1', '+n4');
    stabilizeWithout(cluster, 'n4');
    cluster.crash('n1');
    forgetLeader(cluster, 'n2', 'n3');
    cluster.elect('n2');
    pass(cluster, 4);
    expect(configurationOf(cluster, 'n2')).toEqual(configuration(names('n1', 'n2', 'n3', 'n4')));
  });
});

describe('thesis §4.2.2: a leader that removes itself', () => {
  it('leads without counting itself until its removal has committed, and then transfers leadership', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: LIMITS });
    cluster.elect('n1');
    change(cluster, 'n1', '-n1');
    cluster.propose('n1', 'x');
    expect(cluster.node('n1').view.role).toBe('leader');
    cluster.stabilize();
    expect(cluster.node('n1').view.role).toBe('follower');
    expect(cluster.leader?.id).toMatch(/^n[23]$/);
    expect(cluster.leader?.view.term).toBe(2);
    expect(configurationOf(cluster, cluster.leader?.id ?? '')).toEqual(configuration(names('n2', 'n3')));
    expect(textsOf(cluster.node(cluster.leader?.id ?? ''))).toEqual(['x']);
  });

  it('remains the leader until a majority of the remaining voters has stored its removal', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: LIMITS });
    cluster.elect('n1');
    change(cluster, 'n1', '-n1');
    cluster.stabilize(
      ({ to, message }) =>
        to !== 'n3' || message.type !== 'append-request' || message.entries.every(({ index }) => index < 3),
    );
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', commit: 2, last: 3 });
    expect(cluster.node('n2').view.durable).toBe(3);
    cluster.tick('n1', 2);
    cluster.stabilize();
    expect(cluster.node('n1').view).toMatchObject({ role: 'follower', commit: 3 });
  });
});

describe('thesis §4.2.3: a server that was removed', () => {
  it('without learning of it disturbs no node, because it gets no pre-votes and so never raises its term', () => {
    const cluster = new ScriptedCluster({ size: 4, limits: LIMITS });
    cluster.elect('n1');
    pass(cluster, 2);
    change(cluster, 'n1', '-n4');
    stabilizeWithout(cluster, 'n4');
    expect(configurationOf(cluster, 'n1')).toEqual(configuration(names('n1', 'n2', 'n3')));
    for (let count = 0; count < 15; count++) {
      cluster.tick('n1');
      stabilizeWithout(cluster, 'n4');
    }
    // The leader no longer sends heartbeats or entries to the removed n4, but every node still receives the messages of
    // n4.
    let asked = 0;
    for (let count = 0; count < 100; count++) {
      for (const { id } of cluster.nodes) cluster.tick(id);
      asked += cluster.network.filter(fits({ from: 'n4', type: 'pre-vote-request' })).length;
      cluster.stabilize();
    }
    expect(asked).toBeGreaterThan(5);
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', term: 1 });
    for (const { view } of cluster.nodes) expect(view.term).toBe(1);
  });

  it('is ignored even if it campaigns with a newer term, as long as the leader is alive', () => {
    const cluster = new ScriptedCluster({ size: 4, limits: LIMITS });
    cluster.elect('n1');
    pass(cluster, 2);
    change(cluster, 'n1', '-n4');
    stabilizeWithout(cluster, 'n4');
    for (let count = 0; count < 15; count++) {
      cluster.tick('n1');
      stabilizeWithout(cluster, 'n4');
    }
    for (let count = 0; count < 20; count++) {
      cluster.step('n4', { type: 'campaign' });
      for (const name of ['n1', 'n2', 'n3']) cluster.tick(name);
      cluster.stabilize();
    }
    expect(cluster.node('n4').view.term).toBe(21);
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', term: 1 });
    expect(only(cluster.propose('n1', 'x'), 'proposed')).toHaveLength(1);
  });

  it("cannot make the leader step down by answering the leader's last heartbeats with a newer term", () => {
    const cluster = new ScriptedCluster({ size: 4, limits: LIMITS });
    cluster.elect('n1');
    change(cluster, 'n1', '-n4');
    stabilizeWithout(cluster, 'n4');
    for (let count = 0; count < 3; count++) cluster.step('n4', { type: 'campaign' });
    flush(cluster, 'n4');
    cluster.drop();
    cluster.tick('n1', 2);
    deliver(cluster, { to: 'n4', type: 'heartbeat-request' });
    const [answer] = cluster.network.filter(fits({ from: 'n4' }));
    expect(answer?.message).toMatchObject({ type: 'heartbeat-response', term: 4 });
    cluster.stabilize();
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', term: 1 });
  });

  it('never campaigns again once it has learned of its removal', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: LIMITS });
    cluster.elect('n1');
    change(cluster, 'n1', '-n3');
    cluster.stabilize();
    cluster.tick('n1', 2);
    cluster.stabilize();
    expect(configurationOf(cluster, 'n3')).toEqual(configuration(names('n1', 'n2')));
    cluster.tick('n3', 500);
    expect(cluster.network).toEqual([]);
  });
});

describe('thesis §4.3: the leader crashes in each phase of a change', () => {
  /**
   * n1 replaces n2 and n3 with n4 and n5. Entry 2 adds the newcomers as learners, entry 3 is the joint configuration,
   * and entry 4 leaves the joint configuration.
   */
  const PHASES: readonly (readonly [phase: string, last: number, heardBy: readonly string[]])[] = [
    ['before anybody heard that newcomers are to come', 2, []],
    ['when only one other knows that newcomers are to come', 2, ['n2']],
    ['when the newcomers have been made learners', 2, ['n2', 'n3', 'n4', 'n5']],
    ['when only the leader is in the joint configuration', 3, []],
    ['when the joint configuration is on the new half alone', 3, ['n4', 'n5']],
    ['when the joint configuration is on the old half alone', 3, ['n2', 'n3']],
    ['when the joint configuration is on both halves', 3, ['n2', 'n4']],
    ['when only the leader has left the joint configuration', 4, []],
    ['when the new half has left the joint configuration', 4, ['n4', 'n5']],
    ['when the old half alone has heard that it is left', 4, ['n2', 'n3']],
  ];

  for (const [phase, last, heardBy] of PHASES) {
    it(`${phase}: the change is either completed or abandoned, and all voters agree on the outcome`, () => {
      const cluster = new ScriptedCluster({ size: 3, spares: 2, limits: LIMITS });
      cluster.elect('n1');
      change(cluster, 'n1', '+n4', '+n5', '-n2', '-n3');
      cluster.stabilize(({ to, message }) => {
        if (message.type !== 'append-request') return true;
        const end = message.previous.index + message.entries.length;
        return end < last || (end === last && heardBy.includes(to));
      });
      expect(cluster.node('n1').view.last, 'the phase is reached').toBeGreaterThanOrEqual(last);
      cluster.crash('n1');
      for (const name of heardBy) expect(cluster.node(name).view.last).toBe(last);
      const { commit } = { commit: cluster.invariants.committed.length };
      // The surviving nodes make progress if they can. Then n1 restarts, without the entries that never reached its
      // disk.
      pass(cluster, 60);
      cluster.restart('n1');
      pass(cluster, 60);
      const leader = cluster.leader?.view;
      expect(leader?.commit).toBeGreaterThan(commit);
      expect(leader?.configuration).toMatchObject({ outgoing: [], target: null });
      const isNew = leader?.configuration.voters.includes(names('n5')[0] ?? leader.id) ?? false;
      expect(leader?.configuration).toEqual(
        configuration(isNew ? names('n1', 'n4', 'n5') : names('n1', 'n2', 'n3')),
      );
      // Once both the old and the new voters have committed the joint configuration, the change is never rolled back.
      if (last > 3) expect(isNew).toBe(true);
      for (const voter of leader?.configuration.voters ?? []) {
        expect(cluster.node(voter).view.leader).toBe(leader?.id);
        expect(isJoint(configurationOf(cluster, voter))).toBe(false);
      }
    });
  }
});
