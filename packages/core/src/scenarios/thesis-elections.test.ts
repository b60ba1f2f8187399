import { describe, expect, it } from 'vitest';

import { logIndex, nodeId, term } from '../raft/types.ts';
import type { VoteRequest } from '../raft/message.ts';
import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import {
  at,
  deliver,
  diskOf,
  flush,
  forgetLeader,
  hear,
  hold,
  only,
  release,
  stabilizeAmong,
  stabilizeWithout,
  textsOf,
} from '../testing/internal/scripting.ts';

const LIMITS = { electionTicks: 10, heartbeatTicks: 2 };

describe('thesis §3.8: a voter crashes', () => {
  const asked: VoteRequest = { type: 'vote-request', term: term(3), last: at(1, 1), transfer: false };

  function voter(): ScriptedCluster {
    return new ScriptedCluster({ size: 3, disks: { n2: diskOf([1], 1) } });
  }

  function answers(cluster: ScriptedCluster, from: string): boolean {
    cluster.drop();
    hear(cluster, 'n2', from, asked);
    flush(cluster, 'n2');
    const [answer] = hold(cluster, { from: 'n2', to: from, type: 'vote-response' });
    return answer?.message.type === 'vote-response' && answer.message.granted;
  }

  it('before it has stored its vote, and may then vote for another candidate', () => {
    const cluster = voter();
    hear(cluster, 'n2', 'n1', asked);
    expect(cluster.network).toEqual([]);
    cluster.crash('n2');
    cluster.restart('n2');
    expect(cluster.node('n2').view).toMatchObject({ term: 1, votedFor: null });
    expect(answers(cluster, 'n3')).toBe(true);
  });

  it('after storing its vote but before sending it, and then votes only for the same candidate', () => {
    const cluster = voter();
    hear(cluster, 'n2', 'n1', asked);
    cluster.crash('n2', 1);
    cluster.restart('n2');
    expect(cluster.node('n2').view).toMatchObject({ term: 3, votedFor: 'n1' });
    expect(answers(cluster, 'n3')).toBe(false);
    expect(answers(cluster, 'n1')).toBe(true);
  });

  it('after sending its vote, and follows the elected candidate once it has restarted', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: LIMITS });
    cluster.step('n1', { type: 'campaign' });
    flush(cluster, 'n1');
    deliver(cluster, { to: 'n2', type: 'vote-request' });
    flush(cluster, 'n2');
    cluster.crash('n2');
    cluster.restart('n2');
    cluster.stabilize();
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', commit: 1 });
    expect(cluster.node('n2').view).toMatchObject({ leader: 'n1', votedFor: 'n1', term: 1 });
  });
});

describe('thesis §3.10: a leadership transfer', () => {
  it('is abandoned if the target is too slow, and the leader stays in office and accepts proposals again', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: LIMITS });
    cluster.elect('n1');
    cluster.propose('n1', 'a');
    stabilizeWithout(cluster, 'n2');
    cluster.step('n1', { type: 'transfer', to: nodeId('n2') });
    let ended = 0;
    for (let count = 0; count < 10; count++) {
      expect(only(cluster.propose('n1', 'no'), 'refused')).toHaveLength(1);
      ended += only(cluster.step('n1', { type: 'tick' }), 'transfer-ended').length;
      stabilizeAmong(cluster, 'n1', 'n3');
    }
    expect(ended).toBe(1);
    cluster.propose('n1', 'b');
    cluster.tick('n1', 2);
    cluster.stabilize();
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', term: 1 });
    expect(textsOf(cluster.node('n1'))).toEqual(['a', 'b']);
  });

  it("does not make the target campaign until the target's log reaches the leader's last entry", () => {
    const cluster = new ScriptedCluster({ size: 3, limits: LIMITS });
    cluster.elect('n1');
    cluster.propose('n1', 'a');
    const call = { type: 'timeout-now', term: term(1), last: at(2, 1) } as const;
    hear(cluster, 'n2', 'n1', call);
    expect(cluster.node('n2').view).toMatchObject({ role: 'follower', term: 1, last: 1 });
    cluster.stabilize();
    hear(cluster, 'n2', 'n1', call);
    cluster.stabilize();
    expect(cluster.node('n2').view).toMatchObject({ role: 'leader', term: 2 });
    // A duplicate of the timeout-now message has no effect, because n2 already leads a newer term.
    hear(cluster, 'n2', 'n1', call);
    expect(cluster.node('n2').view).toMatchObject({ role: 'leader', term: 2 });
  });
});

describe('thesis §6.2: leadership', () => {
  it('is known to every follower that has heard from the leader, and the follower names the leader when it refuses a proposal', () => {
    const cluster = new ScriptedCluster({ size: 3, learners: 1, limits: { ...LIMITS, forward: false } });
    expect(only(cluster.propose('n2', 'x'), 'refused')).toMatchObject([{ leader: null }]);
    cluster.elect('n1');
    for (const name of ['n2', 'n3', 'n4'])
      expect(only(cluster.propose(name, 'x'), 'refused')).toMatchObject([
        { reason: 'not_leader', leader: 'n1' },
      ]);
  });

  it('ends within an election timeout if the leader has no majority, even while proposals keep arriving', () => {
    const cluster = new ScriptedCluster({ size: 5, limits: LIMITS });
    cluster.elect('n1');
    const effects = [];
    for (let count = 0; count < 10; count++) {
      cluster.propose('n1', 'x');
      effects.push(...cluster.step('n1', { type: 'tick' }));
      stabilizeAmong(cluster, 'n1', 'n2');
    }
    expect(only(effects, 'role')).toEqual([{ type: 'role', role: 'follower', term: 1, leader: null }]);
    expect(only(cluster.propose('n1', 'y'), 'refused')).toMatchObject([
      { reason: 'not_leader', leader: null },
    ]);
    expect(cluster.node('n1').view.commit).toBe(1);
  });

  it('continues with a bare majority, even if the members of that majority keep changing', () => {
    const cluster = new ScriptedCluster({ size: 5, limits: LIMITS });
    cluster.elect('n1');
    for (let count = 0; count < 100; count++) {
      cluster.tick('n1');
      const away = count % 2 === 0 ? ['n2', 'n3'] : ['n4', 'n5'];
      if (count % 6 === 0) cluster.propose('n1', 'x');
      stabilizeWithout(cluster, ...away);
    }
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', term: 1, commit: 18 });
  });
});

describe('thesis §9.6: a node that was cut off', () => {
  it('returns with its term unchanged and does not disturb the leader, however long it was away', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: LIMITS });
    cluster.elect('n1');
    for (let count = 0; count < 300; count++) {
      for (const { id } of cluster.nodes) cluster.tick(id);
      if (count % 10 === 0) cluster.propose('n1', String(count));
      stabilizeWithout(cluster, 'n3');
    }
    expect(cluster.node('n3').view).toMatchObject({ role: 'pre-candidate', term: 1, last: 1 });
    cluster.tick('n3', 25);
    const slow = hold(cluster, { from: 'n3', type: 'pre-vote-request' });
    for (let count = 0; count < 50; count++) {
      for (const { id } of cluster.nodes) cluster.tick(id);
      cluster.stabilize();
    }
    release(cluster, slow);
    cluster.stabilize();
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', term: 1 });
    expect(cluster.node('n3').view).toMatchObject({ role: 'follower', leader: 'n1', last: logIndex(31) });
  });

  it('can be elected once the other nodes have lost their leader too', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: LIMITS });
    cluster.elect('n1');
    cluster.crash('n1');
    forgetLeader(cluster, 'n2', 'n3');
    cluster.tick('n3', 20);
    cluster.stabilize();
    expect(cluster.node('n3').view).toMatchObject({ role: 'leader', term: 2 });
  });
});
