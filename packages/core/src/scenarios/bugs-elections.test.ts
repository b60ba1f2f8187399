import { describe, expect, it } from 'vitest';

import { configuration } from '../raft/configuration.ts';
import type { VoteRequest } from '../raft/message.ts';
import { term } from '../raft/types.ts';
import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import {
  at,
  change,
  deliver,
  diskOf,
  fits,
  flush,
  forgetLeader,
  hear,
  names,
  only,
  stabilizeWithout,
} from '../testing/internal/scripting.ts';

function voteRequest(ofTerm: number, lastIndex: number, lastTerm: number): VoteRequest {
  return { type: 'vote-request', term: term(ofTerm), last: at(lastIndex, lastTerm), transfer: false };
}

/** The answer of `name` to a vote request, once all its writes are durable. */
function answerTo(
  cluster: ScriptedCluster,
  name: string,
  from: string,
  request: VoteRequest,
): boolean | undefined {
  cluster.drop();
  hear(cluster, name, from, request);
  flush(cluster, name);
  const answer = cluster.network.find(fits({ from: name, to: from, type: 'vote-response' }))?.message;
  cluster.drop();
  return answer?.type === 'vote-response' ? answer.granted : undefined;
}

describe('votes', () => {
  it('openraft#1220, databend#16175: a node that merely learns of a term stores that term without a vote', () => {
    const cluster = new ScriptedCluster({
      size: 3,
      disks: { n1: diskOf([1, 2], 2), n2: diskOf([1, 2], 2), n3: diskOf([1], 8) },
    });
    cluster.step('n3', { type: 'campaign' });
    stabilizeWithout(cluster, 'n1');
    expect(cluster.node('n2').disk.hardState).toEqual({ term: 9, votedFor: null });
    expect(cluster.node('n3').view.role).toBe('candidate');
    cluster.crash('n2');
    cluster.restart('n2');
    // n2 must not treat having learnt of the term as a vote, neither when it is asked again nor after a restart.
    expect(answerTo(cluster, 'n2', 'n3', voteRequest(9, 1, 1))).toBe(false);
    expect(answerTo(cluster, 'n2', 'n1', voteRequest(9, 2, 2))).toBe(true);
    // The entry that n1 and n2 hold survives.
    cluster.step('n1', { type: 'campaign' });
    for (let attempt = 0; cluster.leader === undefined && attempt < 9; attempt++) {
      cluster.stabilize();
      cluster.step('n1', { type: 'campaign' });
    }
    cluster.stabilize();
    expect(cluster.node('n3').termAt(2)).toBe(2);
  });

  it("openraft#1796: a refused pre-vote carries the voter's term, so a node with a low term and an up-to-date log can still be elected", () => {
    // n1 has a high term but lacks an entry. n2 has the entry but a low term. n3 is down.
    const disks = { n1: diskOf([1], 40), n2: diskOf([1, 2], 2), n3: diskOf([1, 2], 2) };
    const cluster = new ScriptedCluster({ size: 3, disks });
    cluster.crash('n3');
    for (let round = 0; round < 4 && cluster.leader === undefined; round++) {
      cluster.tick('n2', 50);
      cluster.stabilize();
    }
    expect(cluster.node('n2').view).toMatchObject({ role: 'leader' });
    expect(cluster.node('n2').view.term).toBeGreaterThan(40);
    expect(cluster.node('n1').termAt(2)).toBe(2);
  });

  it('raft-rs: pre-candidates and candidates do not carry votes over from one round to the next', () => {
    const cluster = new ScriptedCluster({ size: 5 });
    for (const voter of ['n2', 'n3']) {
      forgetLeader(cluster, 'n1');
      expect(cluster.node('n1').view.role).toBe('pre-candidate');
      hear(cluster, 'n1', voter, { type: 'pre-vote-response', term: term(1), granted: true });
    }
    expect(cluster.node('n1').view).toMatchObject({ role: 'pre-candidate', term: 0 });
    for (const [voter, ofTerm] of [
      ['n2', 1],
      ['n3', 2],
    ] as const) {
      cluster.step('n1', { type: 'campaign' });
      flush(cluster, 'n1');
      hear(cluster, 'n1', voter, { type: 'vote-response', term: term(ofTerm), granted: true });
      hear(cluster, 'n1', voter, { type: 'vote-response', term: term(ofTerm), granted: true });
    }
    expect(cluster.node('n1').view).toMatchObject({ role: 'candidate', term: 2 });
  });

  it("hashicorp/raft#661: the term and the vote are stored atomically, and a voter checks the candidate's log again before repeating a vote", () => {
    for (const completed of [0, 1]) {
      const cluster = new ScriptedCluster({
        size: 3,
        disks: { n2: diskOf([1, 1, 1], 1, { votedFor: 'n3' }) },
      });
      const effects = hear(cluster, 'n2', 'n1', voteRequest(5, 3, 1));
      expect(only(effects, 'persist').map(({ hardState }) => hardState)).toEqual([
        { term: 5, votedFor: 'n1' },
      ]);
      cluster.crash('n2', completed);
      cluster.restart('n2');
      const { term: found, votedFor } = cluster.node('n2').view;
      expect([found, votedFor]).toEqual(completed === 0 ? [1, 'n3'] : [5, 'n1']);
      // Both n3, which got n2's vote in an earlier term, and n1, which got it in this term, are refused if their log is
      // shorter than n2's.
      expect(answerTo(cluster, 'n2', 'n3', voteRequest(5, 2, 1))).toBe(false);
      expect(answerTo(cluster, 'n2', 'n1', voteRequest(5, 2, 1))).toBe(false);
      expect(answerTo(cluster, 'n2', 'n1', voteRequest(5, 3, 1))).toBe(true);
    }
  });

  it("NodeDB#161: neither a vote request nor a vote is sent before the sender's vote is durable", () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.step('n1', { type: 'campaign' });
    // Even the vote request waits until the candidate's vote for itself is durable.
    expect(cluster.network).toEqual([]);
    flush(cluster, 'n1');
    deliver(cluster, { to: 'n2', type: 'vote-request' });
    expect(cluster.network.filter(fits({ from: 'n2' }))).toEqual([]);
    cluster.crash('n2');
    cluster.restart('n2');
    // The vote never became durable and was never sent, so n2 may vote for another candidate in this term.
    expect(cluster.node('n2').view).toMatchObject({ term: 0, votedFor: null });
    expect(answerTo(cluster, 'n2', 'n3', voteRequest(1, 0, 0))).toBe(true);
    expect(answerTo(cluster, 'n2', 'n1', voteRequest(1, 0, 0))).toBe(false);
  });

  it('CCF former_candidate_double_vote: a candidate that restarts does not vote for another node in the same term', () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.step('n1', { type: 'campaign' });
    flush(cluster, 'n1');
    expect(answerTo(cluster, 'n1', 'n2', voteRequest(1, 0, 0))).toBe(false);
    cluster.crash('n1');
    cluster.restart('n1');
    expect(cluster.node('n1').view).toMatchObject({ role: 'follower', term: 1, votedFor: 'n1' });
    expect(answerTo(cluster, 'n1', 'n2', voteRequest(1, 0, 0))).toBe(false);
    // A candidate's vote for itself is not counted until it is durable.
    const other = new ScriptedCluster({ size: 3 });
    other.step('n1', { type: 'campaign' });
    hear(other, 'n1', 'n2', { type: 'vote-response', term: term(1), granted: true });
    expect(other.node('n1').view.role).toBe('candidate');
    flush(other, 'n1');
    expect(other.node('n1').view.role).toBe('leader');
  });
});

describe('learners', () => {
  it('etcd campaign_learner_must_vote: a voter that still believes that it is a learner grants its vote', () => {
    // n2 and n3 join n1 as voters. When n1 fails, n3 does not know yet that it is a voter.
    const cluster = new ScriptedCluster({ size: 1, spares: 2 });
    cluster.elect('n1');
    change(cluster, 'n1', '+n2', '+n3');
    cluster.stabilize(({ to, message }) => {
      if (to !== 'n3' || message.type !== 'append-request') return true;
      return message.previous.index <= 2 && message.entries.every(({ index }) => index <= 2);
    });
    expect(cluster.node('n2').view.configuration).toEqual(configuration(names('n1', 'n2', 'n3')));
    expect(cluster.node('n3').view.configuration.voters).toEqual(names('n1'));
    cluster.crash('n1');
    forgetLeader(cluster, 'n2', 'n3');
    expect(cluster.node('n3').view.role).toBe('follower');
    cluster.tick('n2', 50);
    cluster.stabilize();
    expect(cluster.node('n2').view).toMatchObject({ role: 'leader', term: 2 });
    expect(cluster.node('n3').view.configuration.voters).toEqual(names('n1', 'n2', 'n3'));
  });

  it('redpanda#8495: a learner never asks for votes, however long it waits, and even if it is told to campaign', () => {
    const cluster = new ScriptedCluster({ size: 1, learners: 1 });
    cluster.elect('n1');
    const { last } = cluster.node('n2').view;
    cluster.crash('n1');
    cluster.tick('n2', 1_000);
    cluster.step('n2', { type: 'campaign' });
    hear(cluster, 'n2', 'n1', { type: 'timeout-now', term: term(1), last: at(last, 1) });
    expect(cluster.network).toEqual([]);
    expect(cluster.node('n2').view).toMatchObject({ role: 'follower', term: 1 });
  });
});

describe('omission faults', () => {
  /**
   * Returns a function that tells whether two nodes can communicate. Each of the `pairs` is a link in both directions.
   */
  function joined(pairs: readonly (readonly [string, string])[]): (from: string, to: string) => boolean {
    return (from, to) =>
      pairs.some(([a, b]) => (a === from && b === to) || (a === to && b === from)) || from === to;
  }

  function run(cluster: ScriptedCluster, ticks: number, link: (from: string, to: string) => boolean): void {
    for (let count = 0; count < ticks; count++) {
      for (const { id } of cluster.nodes) cluster.tick(id);
      cluster.stabilize(({ from, to }) => link(from, to));
    }
  }

  it('decentralizedthoughts 2020: a leader that reaches only one peer is replaced by that peer, which reaches all nodes', () => {
    const cluster = new ScriptedCluster({ size: 5, limits: { electionTicks: 10, heartbeatTicks: 2 } });
    cluster.elect('n4');
    // Every node can reach only n2. Without check-quorum, n2 would follow n4 forever and refuse all other candidates.
    const star = joined([
      ['n2', 'n1'],
      ['n2', 'n3'],
      ['n2', 'n4'],
      ['n2', 'n5'],
    ]);
    run(cluster, 120, star);
    expect(cluster.leader?.id).toBe('n2');
    const { term: settled } = cluster.node('n2').view;
    cluster.propose('n2', 'x');
    run(cluster, 200, star);
    // n2 remains the leader. Without pre-votes, the other nodes, which still cannot reach each other, would depose it
    // again and again.
    expect(cluster.node('n2').view).toMatchObject({ role: 'leader', term: settled, commit: 3 });
  });

  it('decentralizedthoughts 2020: a leader and a follower that cannot reach each other do not keep deposing each other', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: { electionTicks: 10, heartbeatTicks: 2 } });
    cluster.elect('n1');
    // n3 no longer hears n1; n2 hears both.
    const chain = joined([
      ['n1', 'n2'],
      ['n2', 'n3'],
    ]);
    run(cluster, 300, chain);
    expect(cluster.node('n1').view).toMatchObject({ role: 'leader', term: 1 });
    expect(cluster.node('n3').view.term).toBe(1);
  });

  it('RedisLabs/raft#24: a leader that can send but not receive steps down, and another leader is elected', () => {
    const cluster = new ScriptedCluster({ size: 3, limits: { electionTicks: 10, heartbeatTicks: 2 } });
    cluster.elect('n1');
    run(cluster, 60, (_, to) => to !== 'n1');
    expect(cluster.node('n1').view.role).not.toBe('leader');
    expect(['n2', 'n3']).toContain(cluster.leader?.id);
  });
});
