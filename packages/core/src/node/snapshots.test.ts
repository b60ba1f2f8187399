import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { nodeId } from '../raft/types.ts';
import { RunningCluster, TextMachine, type RunningMember } from '../testing/internal/running-cluster.ts';

const COMMAND = 'x'.repeat(8 * 1_048_576);

let cluster: RunningCluster;
let leader: RunningMember;
let first: number;

beforeEach(async () => {
  vi.spyOn(TextMachine.prototype, 'apply').mockImplementation((commands) => commands.map(() => ''));
  cluster = new RunningCluster(3, { options: { keepEntries: 0, snapshotEveryBytes: 2 ** 30 } });
  await cluster.start('n1', 'n2');
  leader = await cluster.leader();
  leader.machine.text = 'state';
  await cluster.propose(leader, 'a');
  await leader.node.takeSnapshot();
  first = leader.node.status().snapshot;
  for (let count = 0; count < 8; count++) await cluster.propose(leader, COMMAND);
});

afterEach(async () => {
  await cluster.stop();
  vi.restoreAllMocks();
});

/** Starts a node, and returns the index of the snapshot that it receives. */
async function start(id: string, isNew: boolean): Promise<number> {
  await cluster.start(id);
  const added = isNew && leader.node.changeMembership([{ type: 'add-learner', id: nodeId(id) }]);
  const { node } = cluster.member(id);
  await cluster.until(() => node.status().applied === leader.node.status().last);
  await added;
  return node.status().snapshot;
}

it('the leader takes one fresh snapshot for new members instead of sending them a long log', async () => {
  const renewed = await start('n4', true);
  expect(renewed).toBeGreaterThanOrEqual(first + 8);
  expect(await start('n5', true)).toBe(renewed);
});

it('the leader sends a voter the existing snapshot instead of making it wait for a fresh snapshot', async () => {
  expect(await start('n3', false)).toBe(first);
});
