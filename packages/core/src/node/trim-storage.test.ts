import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { RunningCluster, type RunningMember } from '../testing/internal/running-cluster.ts';
import { logIndex } from '../raft/types.ts';

let cluster: RunningCluster;
let leader: RunningMember;
let follower: RunningMember;

beforeEach(async () => {
  cluster = new RunningCluster(3);
  await cluster.start();
  leader = await cluster.leader();
  follower = cluster.members.find((member) => member !== leader) as RunningMember;
  await cluster.propose(leader, 'a');
  await cluster.until(() => follower.machine.text === 'a');
});

afterEach(() => cluster.stop());

async function hasEntry({ log }: RunningMember, index: number): Promise<boolean> {
  return (await log.read(logIndex(index), logIndex(index), 1)) !== null;
}

it('trimStorage keeps a single snapshot, and deletes the entries that the snapshot covers', async () => {
  await follower.node.takeSnapshot();
  const prune = vi.spyOn(follower.snapshots, 'prune');
  expect(await follower.node.trimStorage()).toBe(true);
  expect(prune).toHaveBeenLastCalledWith(1);
  expect(await hasEntry(follower, follower.node.status().last)).toBe(false);
  await cluster.restart(follower.id);
  expect(cluster.member(follower.id).machine.text).toBe('a');
});

it('trimStorage keeps entries until a lagging follower has received them', async () => {
  cluster.hub.cut.add(follower.id);
  await cluster.propose(leader, 'b');
  const { last } = leader.node.status();
  await leader.node.trimStorage();
  expect([await hasEntry(leader, last - 1), await hasEntry(leader, last)]).toEqual([false, true]);
  cluster.hub.cut.clear();
  await cluster.until(() => follower.machine.text === 'ab');
  cluster.clock.advance(200);
  expect([follower.machine.text, follower.node.status().snapshot]).toEqual(['ab', 0]);
  expect(await hasEntry(leader, last)).toBe(false);
});

it('trimStorage removes nothing if the new snapshot cannot be read back', async () => {
  vi.spyOn(follower.snapshots, 'latest').mockResolvedValue(null);
  const prune = vi.spyOn(follower.snapshots, 'prune');
  expect(await follower.node.trimStorage()).toBe(false);
  expect(prune).not.toHaveBeenCalledWith(1);
  expect(await hasEntry(follower, 1)).toBe(true);
});
