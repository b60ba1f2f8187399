import { describe, expect, it } from 'vitest';

import type { AppendRequest } from '../raft/message.ts';
import type { ScriptedCluster } from '../testing/scripted-cluster.ts';
import {
  deliver,
  fits,
  flush,
  hold,
  only,
  release,
  stabilizeAmong,
  stabilizeWithout,
  textsOf,
} from '../testing/internal/scripting.ts';
import { beat, hearRaw, ledByN1, peerOf } from '../testing/internal/stage.ts';

/** The appends in flight from n1 to n2, each as the indexes of its entries. */
function onTheWay(cluster: ScriptedCluster): number[][] {
  return cluster.network
    .filter(fits({ to: 'n2', type: 'append-request' }))
    .map(({ message }) => (message as AppendRequest).entries.map(({ index }) => index));
}

function accept(cluster: ScriptedCluster, match: number): void {
  hearRaw(cluster, 'n1', 'n2', { type: 'append-accepted', term: 1, match, round: 0 });
}

function answerHeartbeat(cluster: ScriptedCluster): void {
  hearRaw(cluster, 'n1', 'n2', { type: 'heartbeat-response', term: 1, round: 0 });
}

function proposeOneByOne(cluster: ScriptedCluster, count: number): void {
  for (let number = 0; number < count; number++) cluster.propose('n1', `${number % 10}`);
}

describe("a follower whose log matches the leader's", () => {
  it('is sent further appends before it has answered, but only up to the limit on appends in flight', () => {
    const cluster = ledByN1({ limits: { maxInflightAppends: 3, maxAppendBytes: 1 } });
    proposeOneByOne(cluster, 10);
    expect(onTheWay(cluster)).toEqual([[2], [3], [4]]);
    expect(peerOf(cluster, 'n1', 'n2')).toMatchObject({ state: 'replicate', match: 1, next: 5 });
  });

  it('is sent one more append for each append that it acknowledges, but none for a stale acknowledgement', () => {
    const cluster = ledByN1({ limits: { maxInflightAppends: 3, maxAppendBytes: 1 } });
    proposeOneByOne(cluster, 10);
    cluster.drop();
    accept(cluster, 2);
    expect(onTheWay(cluster)).toEqual([[5]]);
    for (const old of [0, 1, 2]) accept(cluster, old);
    expect(onTheWay(cluster)).toEqual([[5]]);
    accept(cluster, 4);
    expect(onTheWay(cluster)).toEqual([[5], [6], [7]]);
  });

  it('is sent at most one append beyond the limit on bytes in flight, and its acknowledgements free all those bytes again', () => {
    const cluster = ledByN1({ limits: { maxInflightBytes: 10, maxAppendBytes: 4 } });
    for (let round = 0; round < 20; round++) {
      const { last } = cluster.node('n1').view;
      cluster.propose('n1', 'aaaa', 'bbbb', 'cccc', 'dddd', 'eeee');
      expect(onTheWay(cluster), `round ${round}`).toEqual([[last + 1], [last + 2], [last + 3]]);
      cluster.drop();
      accept(cluster, last + 3);
      expect(onTheWay(cluster)).toEqual([[last + 4], [last + 5]]);
      cluster.drop();
      accept(cluster, last + 5);
      flush(cluster, 'n1');
    }
  });

  it('gets only one empty append per heartbeat response while its window is full', () => {
    const cluster = ledByN1({ limits: { maxInflightAppends: 2, maxAppendBytes: 1 } });
    proposeOneByOne(cluster, 6);
    cluster.tick('n1', 5);
    cluster.drop();
    for (let times = 0; times < 3; times++) {
      answerHeartbeat(cluster);
      expect(onTheWay(cluster)).toEqual([[]]);
      cluster.drop();
    }
    // All appends were lost. The rejection of the empty probe reveals that, and the leader resends from the hinted
    // position.
    hearRaw(cluster, 'n1', 'n2', {
      type: 'append-rejected',
      term: 1,
      previous: 3,
      hint: { index: 1, term: 1 },
      round: 0,
    });
    expect(onTheWay(cluster)).toEqual([[2]]);
    accept(cluster, 2);
    expect(peerOf(cluster, 'n1', 'n2')).toMatchObject({ state: 'replicate', match: 2 });
  });

  it('gets no append that exceeds maxAppendBytes, unless the append holds a single larger entry', () => {
    const cluster = ledByN1({ limits: { maxAppendBytes: 6 } });
    cluster.propose('n1', 'aa', 'bb', 'cc', 'dd', 'a very long one', 'ee', '', 'ff');
    expect(onTheWay(cluster)).toEqual([[2, 3, 4], [5], [6], [7, 8, 9]]);
    cluster.stabilize();
    beat(cluster, 'n1');
    expect(textsOf(cluster.node('n2'))).toEqual(textsOf(cluster.node('n1')));
  });

  it('has its next index advanced as soon as an append is sent, without waiting for the acknowledgement', () => {
    const cluster = ledByN1();
    cluster.propose('n1', 'a', 'b');
    expect(peerOf(cluster, 'n1', 'n2')).toMatchObject({ match: 1, next: 4 });
    cluster.propose('n1', 'c');
    expect(onTheWay(cluster)).toEqual([[2, 3], [4]]);
  });

  it('is probed again from its match index after it was reported as unreachable', () => {
    const cluster = ledByN1();
    cluster.propose('n1', 'a', 'b');
    cluster.drop();
    const { id } = cluster.node('n2');
    cluster.step('n1', { type: 'unreachable', peer: id });
    expect(peerOf(cluster, 'n1', 'n2')).toMatchObject({ state: 'probe', match: 1, next: 2 });
    cluster.propose('n1', 'c');
    expect(onTheWay(cluster)).toEqual([[2, 3, 4]]);
    // A probe is already in flight, so another report that the peer is unreachable changes nothing.
    cluster.step('n1', { type: 'unreachable', peer: id });
    cluster.propose('n1', 'd');
    expect(onTheWay(cluster)).toEqual([[2, 3, 4]]);
  });
});

describe('a follower that is being probed', () => {
  /** n1 does not know how far n2's log matches, and has no append in flight. */
  function probing(): ScriptedCluster {
    const cluster = ledByN1();
    cluster.step('n1', { type: 'unreachable', peer: cluster.node('n2').id });
    return cluster;
  }

  it('gets one append, and no further append until it answers', () => {
    const cluster = probing();
    proposeOneByOne(cluster, 3);
    expect(onTheWay(cluster)).toEqual([[2]]);
    expect(peerOf(cluster, 'n1', 'n2')).toMatchObject({ state: 'probe', next: 2 });
  });

  it('gets another append if it answers a heartbeat instead, because the first append is presumed lost', () => {
    const cluster = probing();
    proposeOneByOne(cluster, 3);
    cluster.drop();
    for (let times = 0; times < 3; times++) {
      answerHeartbeat(cluster);
      expect(onTheWay(cluster)).toEqual([[2, 3, 4]]);
      cluster.drop();
    }
  });

  it('gets all remaining entries without further waiting once it accepts the probe', () => {
    const cluster = probing();
    proposeOneByOne(cluster, 3);
    cluster.drop();
    accept(cluster, 2);
    expect(peerOf(cluster, 'n1', 'n2')).toMatchObject({ state: 'replicate', match: 2, next: 5 });
    cluster.propose('n1', 'x');
    expect(onTheWay(cluster)).toEqual([[3, 4], [5]]);
  });

  it('gets the first entry of a new leader as the probe', () => {
    const cluster = ledByN1();
    cluster.step('n1', { type: 'transfer', to: cluster.node('n2').id });
    cluster.stabilize(({ message }) => message.type !== 'append-request');
    expect(cluster.node('n2').view.role).toBe('leader');
    expect(peerOf(cluster, 'n2', 'n1')).toMatchObject({ state: 'probe', match: 0, next: 2 });
    cluster.propose('n2', 'x');
    expect(cluster.network.filter(fits({ to: 'n1', type: 'append-request' }))).toEqual([]);
    beat(cluster, 'n2');
    expect(peerOf(cluster, 'n2', 'n1')).toMatchObject({ state: 'replicate', match: 3 });
  });

  it('ends up at the right index if its rejection and its acceptance are reordered', () => {
    const cluster = probing();
    cluster.propose('n1', 'a');
    deliver(cluster, { to: 'n2', type: 'append-request' });
    flush(cluster, 'n2');
    const accepted = hold(cluster, { from: 'n2', type: 'append-accepted' });
    hearRaw(cluster, 'n1', 'n2', {
      type: 'append-rejected',
      term: 1,
      previous: 1,
      hint: { index: 0, term: 0 },
      round: 0,
    });
    expect(peerOf(cluster, 'n1', 'n2')).toMatchObject({ match: 1, next: 2 });
    release(cluster, accepted);
    cluster.stabilize();
    beat(cluster, 'n1');
    expect(peerOf(cluster, 'n1', 'n2')).toMatchObject({ state: 'replicate', match: 2, next: 3 });
  });
});

describe('a leader that is cut off from its followers', () => {
  it('accepts proposals only up to maxUncommittedBytes, and commits all of them when the followers return', () => {
    const cluster = ledByN1({ limits: { maxUncommittedBytes: 50, electionTicks: 100 } });
    let taken = 0;
    for (let count = 0; count < 100; count++) {
      taken += only(cluster.propose('n1', '0123456789'), 'proposed').length;
      stabilizeWithout(cluster, 'n2', 'n3');
    }
    expect(taken).toBe(5);
    expect(cluster.node('n1').view).toMatchObject({ last: 6, commit: 1, uncommittedBytes: 50 });
    for (let times = 0; times < 3; times++) beat(cluster, 'n1');
    expect(cluster.node('n1').view).toMatchObject({ commit: 6, uncommittedBytes: 0 });
    expect(only(cluster.propose('n1', '0123456789'), 'proposed')).toHaveLength(1);
  });

  it('counts zero uncommitted bytes once it has been re-elected and its old entries have committed', () => {
    const cluster = ledByN1({ limits: { maxUncommittedBytes: 30 } });
    cluster.propose('n1', 'twelve bytes');
    stabilizeAmong(cluster, 'n1');
    cluster.step('n1', { type: 'step-down' });
    cluster.drop();
    cluster.tick('n2', 30);
    cluster.tick('n3', 30);
    cluster.drop();
    cluster.elect('n1');
    expect(cluster.node('n1').view).toMatchObject({ commit: 3, uncommittedBytes: 0 });
  });
});
