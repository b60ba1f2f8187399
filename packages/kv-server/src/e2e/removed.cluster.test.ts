import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { Writer } from '../testing/background-writer.ts';
import {
  change,
  cluster,
  findLeader,
  membersOf,
  ProcessCluster,
  startReady,
  untilVoters,
  type Machine,
} from '../testing/process-cluster.ts';

let processCluster: ProcessCluster;
let nodes: readonly [Machine, Machine, Machine];
let list: string[];
let writer: Writer;

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
  nodes = await processCluster.machines('n1', 'n2', 'n3');
  list = cluster(...nodes);
  writer = new Writer(...nodes);
  await startReady(nodes, ...list);
  await writer.write();
});
afterAll(() => processCluster.close());

describe('a member that is removed', () => {
  it('exits and reports its removal at the next start, even if it was the leader', async () => {
    const { leader, followers } = await findLeader(...nodes);
    const [first, second] = followers as [Machine, Machine];
    writer.startLoad();
    const removed = await change(first, 'DELETE', `/v1/members/${leader.name}`);
    expect(removed.status).toBe(200);
    expect(await leader.program.exited()).toBe(0);
    await writer.stopLoad();
    await writer.write();
    await writer.confirm(first, second);
    leader.start(...list);
    expect(await leader.refusal()).toMatch(/was removed from its cluster.*empty directory and --join/);
    // Either remaining node may be the leader now. After the follower is killed, the leader refuses its own removal. It
    // can give that answer only for a while, until it steps down.
    const { leader: transferee, followers: others } = await findLeader(first, second);
    const [away] = others as [Machine];
    await away.kill();
    const risky = await change(transferee, 'DELETE', `/v1/members/${transferee.name}`);
    expect(risky).toMatchObject({ status: 409, body: { code: 'quorum_at_risk' } });
    expect(await membersOf(transferee)).toHaveLength(2);
    away.start(...list);
    await writer.write();
    // Follow the advice in the error message.
    await leader.empty();
    leader.start('--join', first.peers);
    await untilVoters(first, 'n1', 'n2', 'n3');
    await writer.write();
    await writer.confirm(...nodes);
  });

  it('learns of its removal when it returns, if it was down at the time', async () => {
    const { followers, leader } = await findLeader(...nodes);
    const [away, other] = followers as [Machine, Machine];
    await away.kill();
    // The running follower cannot be removed, because one of the two remaining voters would then be down.
    const risky = await change(leader, 'DELETE', `/v1/members/${other.name}`);
    expect(risky).toMatchObject({ status: 409, body: { code: 'quorum_at_risk' } });
    expect(risky.body['error']).toMatch(/does not respond\. Restart or remove it first/);
    expect((await change(leader, 'DELETE', `/v1/members/${away.name}`)).status).toBe(200);
    await writer.write();
    away.start(...list);
    expect(await away.program.exited()).toBe(0);
    away.start(...list);
    expect(await away.refusal()).toMatch(/was removed/);
    await writer.write();
    await writer.confirm(leader, other);
  });
});
