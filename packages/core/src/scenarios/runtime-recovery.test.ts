import { afterEach, describe, expect, it } from 'vitest';

import { logIndex, nodeId, type LogPosition } from '../raft/types.ts';
import type { Member } from './lab-cluster.test.support.ts';
import { ledgers, one, type Ledger, type LedgerCluster } from './lab-ledger.test.support.ts';

let cluster: LedgerCluster;
afterEach(async () => {
  cluster.verify();
  await cluster.stop();
});

const node = { snapshotEveryEntries: 5, keepEntries: 0 };

/** A follower's log disk gets stuck, so that the next leader's term never reaches it. */
async function stickFollower(): Promise<Member<Ledger, string>> {
  await one(cluster, 'first');
  const leader = await cluster.elected();
  const [stuck = leader, other = leader] = cluster.followersOf(leader);
  stuck.log.stuck = true;
  await cluster.transfer(leader, other);
  return stuck;
}

/** Lets the stuck follower receive twelve entries of the new term at once, or a snapshot that covers them. */
async function bringUpToDate(stuck: Member<Ledger, string>): Promise<void> {
  cluster.hub.cut.add(stuck.id);
  for (let count = 0; count < 12; count++) await one(cluster, `${count}`, 2);
  cluster.hub.heal();
  await cluster.until(() => (stuck.node?.status().snapshot ?? 0) > 5);
}

async function crashAndRestart(stuck: Member<Ledger, string>): Promise<void> {
  await cluster.crash(stuck);
  const snapshot = await stuck.snapshots.latest();
  const { hardState } = await stuck.log.load();
  if (snapshot === null || snapshot.term <= hardState.term) throw new Error('the term is on disk already');
  await cluster.restart(stuck);
  expect(stuck.node?.status().term).toBeGreaterThanOrEqual(snapshot.term);
  await one(cluster, 'last');
  expect(stuck.machine.texts.at(-1)).toBe('last');
}

describe('a node whose log is written more slowly than its snapshots', () => {
  // After the crash, the stored term is below the snapshot's term. If recover() kept the stored term, the state would
  // be inconsistent, and the node could never start again.
  it('that crashes can restart from a snapshot that it received', async () => {
    cluster = await ledgers(3, { node: { ...node, keepEntriesForSlow: 0 } });
    const stuck = await stickFollower();
    await bringUpToDate(stuck);
    expect(stuck.events.some(({ type }) => type === 'snapshot-installed')).toBe(true);
    await crashAndRestart(stuck);
  });

  // As in the previous test, the stored term is below the snapshot's term after the crash.
  it('that crashes can restart from a snapshot that it took itself', async () => {
    cluster = await ledgers(3, { node: { ...node, keepEntries: 1_000 } });
    const stuck = await stickFollower();
    await bringUpToDate(stuck);
    expect(stuck.events.some(({ type }) => type === 'snapshot-taken')).toBe(true);
    await crashAndRestart(stuck);
  });
});

describe("a node's stored data", () => {
  it('consists of a complete snapshot and a log that continues from it, no matter when the power fails', async () => {
    cluster = await ledgers(3, { node: { ...node, keepEntriesForSlow: 2 }, diskMs: 4, seed: 3 });
    for (let round = 0; round < 30; round++) {
      const leader = await cluster.elected();
      for (let count = 0; count < 8; count++) cluster.propose(leader, `${round} ${count}`);
      await cluster.run(cluster.random.below(25));
      const victim = cluster.random.pick(cluster.members);
      await cluster.crash(victim);
      const { base } = await victim.log.load();
      const snapshot = await victim.snapshots.latest();
      expect(base.index).toBeLessThanOrEqual(snapshot?.index ?? 0);
      if (cluster.random.chance(0.5)) await one(cluster, `${round} meanwhile`, 2);
      await cluster.restart(victim);
    }
    await one(cluster, 'last');
    const [first] = cluster.members;
    for (const { machine } of cluster.members) expect(machine.lines).toEqual(first?.machine.lines);
  });
});

it.each([
  ['leaves committed entries on the disk until it applies them', 0],
  ['loads the whole log if that lacks the position given as committed', 1],
])('a restarted node %s', async (_, beyond) => {
  const options: { committed?: LogPosition } = {};
  cluster = await ledgers(1, { node: options });
  await one(cluster, 'first');
  const member = await cluster.elected();
  await cluster.finished(
    member.node?.changeMembership([{ type: 'add-learner', id: nodeId('n9') }]) as Promise<unknown>,
  );
  const index = await one(cluster, 'x'.repeat(10_000));
  options.committed = {
    index: logIndex(index + beyond),
    term: member.node?.status().term as LogPosition['term'],
  };
  await cluster.restart(member);
  expect((member.node?.inspect().view.logMemoryBytes ?? 0) > 10_000).toBe(beyond > 0);
  expect(member.node?.status().configuration.learners).toEqual(['n9']);
  await one(cluster, 'last');
  expect(member.machine.texts.map(({ length }) => length)).toEqual([5, 10_000, 4]);
});

it('a leader whose disk is stuck accepts no more commands than its memory limit for the log allows', async () => {
  cluster = await ledgers(3, { node: { maxLogMemoryBytes: 1_048_576 } });
  await one(cluster, 'first');
  const leader = await cluster.elected();
  leader.log.stuck = true;
  const propose = (): Promise<unknown> =>
    cluster.finished(leader.node?.propose(new Uint8Array(1_048_576)) as Promise<unknown>);
  for (let count = 0; count < 9; count++) await propose();
  await expect(propose()).rejects.toMatchObject({ code: 'busy' });
  await cluster.crash(leader);
});
