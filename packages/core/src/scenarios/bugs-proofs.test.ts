// Faults that proofs of etcd-io/raft and hashicorp/raft brought to light: antithesis.com/blog/2026/verifying-formal-models
import { describe, expect, it } from 'vitest';

import { configuration, isJoint } from '../raft/configuration.ts';
import { logIndex, nodeId } from '../raft/types.ts';
import { RunningCluster } from '../testing/internal/running-cluster.ts';
import { ScriptedCluster } from '../testing/scripted-cluster.ts';
import {
  change,
  commandAt,
  deliver,
  fits,
  flush,
  forgetLeader,
  hold,
  names,
  only,
  release,
  stabilizeAmong,
  stabilizeWithout,
  textsOf,
} from '../testing/internal/scripting.ts';

describe('bugs that formal proofs found in etcd-io/raft', () => {
  it('etcd-io/raft#551: a candidate requests no votes while a crash could still shorten its log', () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.elect('n1');
    cluster.propose('n1', 'a');
    deliver(cluster, { type: 'append-request' });
    for (const name of ['n1', 'n2']) flush(cluster, name);
    deliver(cluster, { from: 'n2', to: 'n1' });
    expect(textsOf(cluster.node('n1'))).toEqual(['a']);
    expect(cluster.node('n3').view).toMatchObject({ last: 2, durable: 1 });
    forgetLeader(cluster, 'n2');

    cluster.step('n3', { type: 'campaign' });
    expect(cluster.network.filter(fits({ type: 'vote-request' }))).toEqual([]);
    cluster.crash('n3');
    cluster.restart('n3');
    // n3 campaigns for the same term again, now with a shorter log. No vote that was granted for its longer log is in
    // flight.
    cluster.step('n3', { type: 'campaign' });
    stabilizeWithout(cluster, 'n1');
    expect(cluster.node('n3').view).toMatchObject({ role: 'candidate', term: 2, last: 1 });
    expect(cluster.node('n2').disk.hardState).toEqual({ term: 2, votedFor: null });
  });

  it('etcd-io/raft#558: a restarted node uses the newest configuration in its log, regardless of its commit index', () => {
    const cluster = new ScriptedCluster({ size: 3, spares: 2 });
    cluster.elect('n1');
    for (const word of ['+n4', '+n5']) {
      change(cluster, 'n1', word);
      stabilizeWithout(cluster, 'n3');
    }
    cluster.crash('n2');
    cluster.propose('n1', 'a');
    stabilizeAmong(cluster, 'n1', 'n4', 'n5');
    expect(textsOf(cluster.node('n1'))).toEqual(['a']);

    cluster.restart('n2');
    const all = configuration(names('n1', 'n2', 'n3', 'n4', 'n5'));
    expect(cluster.node('n2').view).toMatchObject({ commit: 0, configuration: all });
    // Together with n3, n2 would be a majority of the three original voters.
    forgetLeader(cluster, 'n3');
    cluster.step('n2', { type: 'campaign' });
    stabilizeAmong(cluster, 'n2', 'n3');
    expect(cluster.node('n3').view.votedFor).toBe('n2');
    expect(cluster.node('n2').view.role).toBe('candidate');
  });

  it('etcd-io/raft (a limit of 0): with maxAppendBytes set to 0, each append still carries one entry, and all entries are applied', async () => {
    const cluster = new RunningCluster(3, { options: { maxAppendBytes: 0 } });
    await cluster.start();
    const leader = await cluster.leader();
    for (const text of ['a', 'b']) expect(await cluster.propose(leader, text)).toMatchObject({ ok: true });
    await cluster.until(() => cluster.members.every(({ machine }) => machine.text === 'ab'));
    await cluster.stop();
  });

  it('etcd-io/raft (an empty change): an empty membership change never reaches the log, whether or not the configuration is joint', () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.elect('n1');
    expect(only(change(cluster, 'n1'), 'membership-refused')).toMatchObject([{ reason: 'invalid' }]);
    change(cluster, 'n1', '-n3');
    expect(isJoint(cluster.node('n1').view.configuration)).toBe(true);
    expect(only(change(cluster, 'n1'), 'membership-refused')).toMatchObject([{ reason: 'in_progress' }]);
    expect(cluster.node('n1').view.last).toBe(2);
  });
});

describe('bugs that formal proofs found in hashicorp/raft', () => {
  it('hashicorp/raft (a deposed replicator): a deposed leader does not send the entries that it was loading for a follower', () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.elect('n1');
    cluster.step('n1', { type: 'step-down' });
    stabilizeWithout(cluster, 'n3');
    expect(cluster.node('n1').view).toMatchObject({ role: 'follower', term: 2 });
    const loaded = { to: nodeId('n3'), from: logIndex(2), entries: [commandAt(2, 2)] };
    expect(cluster.step('n1', { type: 'entries-loaded', ...loaded })).toEqual([]);
  });

  it("hashicorp/raft#746: a crash during a vote never leaves the new term stored with the previous term's vote", () => {
    for (const [completed, hardState] of [
      [0, { term: 1, votedFor: 'n1' }],
      [1, { term: 2, votedFor: 'n3' }],
    ] as const) {
      const cluster = new ScriptedCluster({ size: 3 });
      cluster.elect('n1');
      forgetLeader(cluster, 'n2');
      cluster.step('n3', { type: 'campaign' });
      flush(cluster, 'n3');
      deliver(cluster, { to: 'n2', type: 'vote-request' });
      expect(cluster.node('n2').pendingWrites).toBe(1);
      cluster.crash('n2', completed);
      expect(cluster.node('n2').disk.hardState).toEqual(hardState);
    }
  });

  it('hashicorp/raft (a stopping node): the state machine gets a prefix of the committed entries, without a gap', async () => {
    const cluster = new RunningCluster(1);
    await cluster.start();
    const { node, machine } = await cluster.leader();
    // These are more commands than the node applies in one turn. The callback of the first command stops the node.
    const texts = Array.from({ length: 3_000 }, (_, place) => `${place} `);
    let stopped: Promise<void> | undefined;
    for (const text of texts)
      node.propose(new TextEncoder().encode(text), () => void (stopped ??= node.stop()));
    await cluster.until(() => stopped !== undefined);
    cluster.clock.advance(100);
    await stopped;
    expect(machine.text).not.toBe('');
    expect(machine.text).toBe(texts.join('').slice(0, machine.text.length));
  });

  it('hashicorp/raft#697: a snapshot that arrives after the follower has advanced beyond it rolls nothing back', () => {
    const cluster = new ScriptedCluster({ size: 3 });
    cluster.elect('n1');
    cluster.propose('n1', 'a');
    const late = hold(cluster, { to: 'n3', type: 'append-request' });
    cluster.stabilize();
    const meta = cluster.node('n1').snapshot();
    if (meta === null) throw new Error('expected a snapshot');
    const from = nodeId('n1');
    const offered = cluster.step('n3', { type: 'snapshot-offered', from, term: meta.term, meta });
    expect(only(offered, 'snapshot-answer')).toMatchObject([{ accepted: true }]);

    release(cluster, late);
    cluster.propose('n1', 'b');
    cluster.stabilize();
    cluster.tick('n1', 5);
    cluster.stabilize();
    expect(only(cluster.step('n3', { type: 'snapshot-received', from, meta }), 'install')).toEqual([]);
    expect(textsOf(cluster.node('n3'))).toEqual(['a', 'b']);
  });
});
