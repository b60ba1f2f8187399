import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import { Writer } from '../testing/background-writer.ts';
import {
  change,
  cluster,
  membersOf,
  ProcessCluster,
  startAll,
  untilVoters,
  type Machine,
} from '../testing/process-cluster.ts';

let processCluster: ProcessCluster;

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
});
afterEach(() => processCluster.clear());
afterAll(() => processCluster.close());

/** Forms a cluster of one, and restarts its node with a list that lets it admit members. */
async function startFirst(first: Machine, next: Machine): Promise<void> {
  await first.start().ready();
  await first.stop();
  first.start(...cluster(first, next));
}

describe('a growing cluster', () => {
  it('grows from one node to three once the first node lists the others, and they have --join', async () => {
    const nodes = await processCluster.machines('n1', 'n2', 'n3');
    const [n1, n2, n3] = nodes;
    const list = cluster(...nodes);
    n1.start();
    const writer = new Writer(...nodes);
    await writer.write();
    // Start only the new nodes with the longer list, while the old node keeps running.
    await startAll([n2, n3], ...list);
    for (const node of [n2, n3]) expect(await node.refusal()).toContain(`--join ${n1.peers}`);
    await writer.write();
    // Follow the advice in the error message.
    await startAll([n2, n3], '--join', n1.peers);
    expect(await n2.says(/n1 admits no member/)).toContain(`--cluster n1=${n1.peers},n2=${n2.peers}`);
    await n1.stop();
    n1.start(...list);
    await untilVoters(n1, 'n1', 'n2', 'n3');
    await writer.write();
    await writer.confirm(...nodes);
    // The longer --cluster list now matches the members, so the nodes accept it.
    for (const node of nodes) await node.kill();
    await startAll(nodes, ...list);
    await writer.write();
    await writer.confirm(...nodes);
  });

  it('admits nodes that are started after they were added as members', async () => {
    const [n1, n2, n3, n4] = await processCluster.machines('n1', 'n2', 'n3', 'n4');
    await startFirst(n1, n2);
    const writer = new Writer(n1);
    await writer.write();
    const add = (address: string, role: 'voter' | 'learner') =>
      change(n1, 'POST', '/v1/members', { address, role, unstarted: true });
    for (const { peers } of [n2, n3, n4]) {
      const added = await add(peers, peers === n3.peers ? 'learner' : 'voter');
      expect(added).toMatchObject({ status: 202, body: { member: { name: '', role: 'learner' } } });
    }
    expect(await add(n2.peers, 'voter')).toMatchObject({ status: 409, body: { code: 'not_joinable' } });
    // Unstarted members do not block writes, and can be removed again.
    await writer.write();
    const unstarted = (await membersOf(n1)).filter(({ name }) => name === '');
    expect(unstarted.map(({ peerAddress }) => peerAddress)).toEqual([n2.peers, n3.peers, n4.peers]);
    const { status } = await change(n1, 'DELETE', `/v1/members/${unstarted[2]?.id}`);
    expect(status).toBe(200);
    // Start one node with --cluster and the other with --wait-to-be-added.
    n2.start(...cluster(n1, n2));
    n3.start('--wait-to-be-added');
    for (const node of [n2, n3]) await node.ready();
    const members = await membersOf(n1);
    expect(members.map(({ name, role }) => `${name} ${role}`).sort()).toEqual([
      'n1 voter',
      'n2 voter',
      'n3 learner',
    ]);
    // The started nodes have taken the places of the members that were added earlier.
    const suffixes = members.map(({ id }) => id.slice(-8));
    for (const { id } of unstarted.slice(0, 2)) expect(suffixes).toContain(id.slice(-8));
    await writer.write();
    await writer.confirm(n1, n2, n3);
  });

  it('explains why a node at a given address cannot be added, and keeps its members unchanged', async () => {
    const [n1, n2, other] = await processCluster.machines('n1', 'n2', 'n9');
    await startFirst(n1, n2);
    const writer = new Writer(n1);
    await writer.write();
    const add = (address: string) => change(n1, 'POST', '/v1/members', { address });
    const unreachable = await add(n2.peers);
    expect(unreachable).toMatchObject({ status: 409, body: { code: 'node_unreachable' } });
    n2.start('--wait-to-be-added');
    await n2.says(/waits to be added/);
    const clients = await add(n2.clients);
    expect(clients).toMatchObject({ status: 409, body: { code: 'node_unreachable' } });
    expect(clients.body['error']).toMatch(/the port of --listen-peers, not the client port/);
    other.start();
    await other.ready();
    const foreign = await add(other.peers);
    expect(foreign).toMatchObject({ status: 409, body: { code: 'not_joinable' } });
    expect(foreign.body['error']).toMatch(/has data of another cluster; start it with an empty directory/);
    expect((await membersOf(n1)).map(({ id }) => id)).toEqual(['n1']);
    expect((await add(n2.peers)).status).toBe(202);
    await untilVoters(n1, 'n1', 'n2');
    const again = await add(n2.peers);
    expect(again).toMatchObject({ status: 409, body: { code: 'not_joinable' } });
    expect(again.body['error']).toMatch(/n2\S* at .* is already a member/);
    await writer.write();
    await writer.confirm(n1, n2);
    // A joining node also explains the problem if --join names the wrong port.
    const [n3] = await processCluster.machines('n3');
    n3.start('--join', n1.clients);
    expect(await n3.says(/waits for a member of the cluster/)).toContain(n1.clients);
    await n3.kill();
    // A node that has the data of another cluster cannot join.
    await other.stop();
    other.start('--join', n1.peers);
    const elsewhere = await other.refusal();
    expect(elsewhere).toMatch(
      /contains n9 of a different cluster than n1 at .*start with an empty directory/,
    );
    await other.empty();
    other.start('--join', n1.peers);
    await untilVoters(n1, 'n1', 'n2', 'n9');
    await writer.confirm(n1, n2, other);
  });

  it('keeps working if a new node is killed while it catches up, even if that node never returns', async () => {
    const [n1, n2, n3] = await processCluster.machines('n1', 'n2', 'n3');
    await startFirst(n1, n2);
    const writer = new Writer(n1);
    await writer.write();
    writer.startLoad();
    // The new node is a member as soon as it is admitted. Kill it at several points before it becomes a voter.
    for (const moment of [/asks|serving/, /"type":"started"/, /"configuration"/]) {
      n2.start('--join', n1.peers);
      await n2.program.printed(moment);
      await n2.kill();
    }
    n2.start('--join', n1.peers);
    await n2.ready();
    n3.start('--join', n1.peers);
    await n3.program.printed(/"type":"started"/);
    await n3.kill();
    await writer.stopLoad();
    await writer.write();
    const list = await change(n1, 'DELETE', '/v1/members/n3');
    expect([200, 404]).toContain(list.status);
    await untilVoters(n1, 'n1', 'n2');
    await writer.write();
    await writer.confirm(n1, n2);
  });
});
