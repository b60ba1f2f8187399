import { describe, expect, it } from 'vitest';

import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import {
  at,
  deliver,
  diskOf,
  fits,
  flush,
  forgetLeader,
  only,
  stabilizeAmong,
  termsOf,
} from '../testing/internal/scripting.ts';
import {
  beat,
  hearRaw,
  ledByN1,
  QUICK,
  ROLES,
  sentIn,
  tickUntil,
  withN1As,
} from '../testing/internal/stage.ts';

/** Lets time pass until `name` sends a new round of pre-vote requests. */
function preCampaign(cluster: ScriptedCluster, name: string): void {
  const asked = (): number => cluster.network.filter(fits({ from: name, type: 'pre-vote-request' })).length;
  const before = asked();
  tickUntil(cluster, name, () => asked() > before);
}

describe('a pre-vote', () => {
  it.each(ROLES)('changes nothing on the node that answers it (role: %s)', (role) => {
    const cluster = withN1As(role, { disks: { n1: diskOf([1], 5, { votedFor: 'n3' }) } });
    const before = cluster.node('n1').view;
    for (const from of ['n2', 'n3']) {
      const last = at(3, 4);
      const effects = hearRaw(cluster, 'n1', from, { type: 'pre-vote-request', term: 9, last });
      expect(only(effects, 'persist')).toEqual([]);
      // Both requesters may get a pre-vote, although only one could get the vote. A live leader grants none.
      expect(sentIn(effects, 'pre-vote-response')).toMatchObject([
        { to: from, message: role === 'leader' ? { granted: false } : { granted: true, term: 9 } },
      ]);
    }
    expect(cluster.node('n1').view).toEqual(before);
  });

  it("for a term that is not newer is refused, and the refusal carries the voter's term", () => {
    const cluster = withN1As('follower', { disks: { n1: diskOf([1], 5) } });
    for (const term of [4, 5]) {
      const effects = hearRaw(cluster, 'n1', 'n2', { type: 'pre-vote-request', term, last: at(9, 3) });
      expect(sentIn(effects, 'pre-vote-response')).toMatchObject([{ message: { granted: false, term: 5 } }]);
    }
  });

  it('is refused by a node that has recently heard from a leader, and is granted an election timeout later', () => {
    const cluster = ledByN1();
    const ask = { type: 'pre-vote-request', term: 2, last: at(9, 1) } as const;
    const granted = (): unknown =>
      sentIn(hearRaw(cluster, 'n2', 'n3', ask), 'pre-vote-response')[0]?.message.granted;
    expect(granted()).toBe(false);
    cluster.tick('n2', 9);
    expect(granted()).toBe(false);
    cluster.tick('n2', 1);
    expect(granted()).toBe(true);
  });

  it('counts only if it is granted for the requested term', () => {
    const cluster = withN1As('pre-candidate', { size: 5 });
    for (const peer of ['n2', 'n3', 'n4'])
      hearRaw(cluster, 'n1', peer, { type: 'pre-vote-response', term: 7, granted: true });
    expect(cluster.node('n1').view).toMatchObject({ role: 'pre-candidate', term: 0 });
  });

  it('that a majority refuses ends the attempt without raising the term', () => {
    const cluster = withN1As('pre-candidate');
    for (const peer of ['n2', 'n3'])
      hearRaw(cluster, 'n1', peer, { type: 'pre-vote-response', term: 0, granted: false });
    expect(cluster.node('n1').view).toMatchObject({ role: 'follower', term: 0 });
  });

  it('is granted to both of two nodes that ask at once, so the real vote is split and the next attempt elects a leader', () => {
    const cluster = ledByN1();
    cluster.crash('n1');
    preCampaign(cluster, 'n2');
    preCampaign(cluster, 'n3');
    // In its second attempt, n3 no longer yields to the node with the lower id.
    preCampaign(cluster, 'n3');
    deliver(cluster, { type: 'pre-vote-request', to: 'n3' });
    deliver(cluster, { type: 'pre-vote-request', to: 'n2' });
    cluster.stabilize();
    expect(['n2', 'n3'].map((name) => cluster.node(name).view)).toMatchObject([
      { role: 'candidate', term: 2 },
      { role: 'candidate', term: 2 },
    ]);
    preCampaign(cluster, 'n2');
    cluster.stabilize();
    expect(cluster.node('n2').view).toMatchObject({ role: 'leader', term: 3 });
    expect(cluster.node('n3').view).toMatchObject({ role: 'follower', term: 3 });
  });
});

describe('when the requests of two pre-candidates cross', () => {
  function viewsOf(cluster: ScriptedCluster): unknown[] {
    return ['n2', 'n3'].map((name) => [cluster.node(name).view.role, cluster.node(name).view.term]);
  }

  it('the node with the lower id wins the next term if their logs are equal', () => {
    const cluster = ledByN1();
    cluster.crash('n1');
    preCampaign(cluster, 'n3');
    preCampaign(cluster, 'n2');
    cluster.stabilize();
    expect(viewsOf(cluster)).toEqual([
      ['leader', 2],
      ['follower', 2],
    ]);
  });

  it('the node with the newer log repeats a request that its rival refused earlier, and wins', () => {
    const cluster = ledByN1();
    cluster.propose('n1', 'x');
    stabilizeAmong(cluster, 'n1', 'n3');
    cluster.crash('n1');
    cluster.drop();
    preCampaign(cluster, 'n3');
    cluster.stabilize();
    expect(cluster.node('n3').view).toMatchObject({ role: 'pre-candidate', term: 1 });
    preCampaign(cluster, 'n2');
    cluster.stabilize();
    expect(viewsOf(cluster)).toEqual([
      ['follower', 2],
      ['leader', 2],
    ]);
  });

  it('a rival that can send but not receive blocks the other node for only one attempt', () => {
    const cluster = ledByN1({ size: 5 });
    cluster.crash('n1');
    forgetLeader(cluster, 'n4', 'n5');
    cluster.drop();
    const roles = [1, 2].map(() => {
      preCampaign(cluster, 'n3');
      hearRaw(cluster, 'n3', 'n2', { type: 'pre-vote-request', term: 2, last: at(1, 1) });
      stabilizeAmong(cluster, 'n3', 'n4', 'n5');
      return cluster.node('n3').view.role;
    });
    expect(roles).toEqual(['pre-candidate', 'leader']);
  });
});

describe('a node that cannot win', () => {
  it('disturbs no other node by requesting pre-votes, and becomes a follower again when it hears from the leader', () => {
    const cluster = ledByN1();
    cluster.propose('n1', 'x');
    stabilizeAmong(cluster, 'n1', 'n2');
    cluster.tick('n3', 100);
    cluster.drop(({ message }) => message.type !== 'pre-vote-request');
    const asked = cluster.network.length;
    expect(asked).toBeGreaterThan(8);
    cluster.stabilize();
    beat(cluster, 'n1');
    beat(cluster, 'n1');
    expect(cluster.nodes.map(({ view }) => [view.role, view.term, view.commit])).toEqual([
      ['leader', 1, 2],
      ['follower', 1, 2],
      ['follower', 1, 2],
    ]);
  });

  it('because its log is shorter gets no pre-vote even when the leader is gone, and its rival wins the next term', () => {
    const cluster = ledByN1();
    cluster.propose('n1', 'x');
    stabilizeAmong(cluster, 'n1', 'n2');
    cluster.crash('n1');
    forgetLeader(cluster, 'n2', 'n3');
    preCampaign(cluster, 'n3');
    deliver(cluster, { type: 'pre-vote-request', to: 'n2' });
    cluster.drop(fits({ from: 'n2', type: 'pre-vote-request' }));
    cluster.stabilize();
    expect(cluster.node('n3').view).toMatchObject({ term: 1 });
    preCampaign(cluster, 'n2');
    cluster.stabilize();
    expect(cluster.node('n2').view).toMatchObject({ role: 'leader', term: 2 });
    expect(termsOf(cluster, 'n3')).toEqual([1, 1, 2]);
  });

  it('still deposes the leader if it is told to campaign without a pre-vote, because its term is then higher', () => {
    const cluster = ledByN1();
    forgetLeader(cluster, 'n3');
    cluster.step('n3', { type: 'campaign' });
    flush(cluster, 'n3');
    cluster.drop();
    expect(cluster.node('n3').view).toMatchObject({ role: 'candidate', term: 2 });
    beat(cluster, 'n1');
    expect(cluster.node('n1').view).toMatchObject({ role: 'follower', term: 2 });
    forgetLeader(cluster, 'n1', 'n2', 'n3');
    cluster.elect('n2');
    expect(cluster.nodes.map(({ view }) => [view.leader, view.term])).toEqual(Array(3).fill(['n2', 2]));
  });
});

describe('after a partition', () => {
  it('a node with a longer log but a lower term learns the higher term from a refused pre-vote, and wins', () => {
    // n2 campaigned in vain while it was cut off. n1 is gone, and n3 has an entry that n2 lacks.
    const cluster = ledByN1();
    cluster.propose('n1', 'x');
    stabilizeAmong(cluster, 'n1', 'n3');
    forgetLeader(cluster, 'n2');
    for (let times = 0; times < 3; times++) cluster.step('n2', { type: 'campaign' });
    flush(cluster, 'n2');
    cluster.drop();
    cluster.crash('n1');
    expect(cluster.node('n2').view).toMatchObject({ term: 4, last: 1 });
    expect(cluster.node('n3').view).toMatchObject({ term: 1, last: 2 });
    forgetLeader(cluster, 'n3');
    for (let times = 0; times < 3 && cluster.node('n3').view.role !== 'leader'; times++) {
      preCampaign(cluster, 'n3');
      cluster.stabilize();
    }
    expect(cluster.node('n3').view).toMatchObject({ role: 'leader', term: 5, last: 3 });
    expect(termsOf(cluster, 'n2')).toEqual([1, 1, 5]);
  });

  it("a pre-candidate whose term is higher than the leader's rejoins after a new election, and the cluster keeps working", () => {
    const cluster = ledByN1();
    forgetLeader(cluster, 'n3');
    cluster.step('n3', { type: 'campaign' });
    cluster.step('n3', { type: 'campaign' });
    flush(cluster, 'n3');
    preCampaign(cluster, 'n3');
    cluster.drop();
    expect(cluster.node('n3').view).toMatchObject({ role: 'pre-candidate', term: 3 });
    cluster.propose('n1', 'x');
    beat(cluster, 'n1');
    expect(cluster.node('n1').view).toMatchObject({ role: 'follower', term: 3 });
    forgetLeader(cluster, 'n1', 'n2', 'n3');
    preCampaign(cluster, 'n1');
    cluster.stabilize();
    beat(cluster, 'n1');
    expect(cluster.nodes.map(({ view }) => [view.role, view.commit])).toEqual([
      ['leader', 3],
      ['follower', 3],
      ['follower', 3],
    ]);
  });

  it('a follower refuses a pre-vote until an election timeout has passed on its own clock, and grants it afterwards', () => {
    const cluster = ledByN1();
    cluster.crash('n1');
    preCampaign(cluster, 'n2');
    cluster.stabilize();
    expect(cluster.node('n2').view).toMatchObject({ role: 'pre-candidate', term: 1 });
    cluster.tick('n3', 10);
    preCampaign(cluster, 'n2');
    expect(cluster.network.some(fits({ to: 'n3', type: 'pre-vote-request' }))).toBe(true);
    cluster.stabilize();
    expect(cluster.node('n2').view).toMatchObject({ role: 'leader', term: 2 });
  });

  it('a cluster of two nodes elects a leader, even if both nodes have heard nothing for a long time', () => {
    const cluster = new ScriptedCluster({ size: 2, limits: QUICK });
    cluster.elect('n1');
    cluster.tick('n1', 40);
    cluster.tick('n2', 40);
    cluster.drop();
    preCampaign(cluster, 'n2');
    cluster.stabilize();
    expect(cluster.leader?.view.term).toBe(2);
  });
});
