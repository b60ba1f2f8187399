import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import { Writer } from '../testing/background-writer.ts';
import { DNS_NAME, publishIn } from '../testing/dns-name.ts';
import {
  change,
  cluster,
  membersOf,
  ProcessCluster,
  startAll,
  startReady,
  untilVoters,
  untilWhileRunning,
} from '../testing/process-cluster.ts';

let processCluster: ProcessCluster;

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
});
afterEach(() => processCluster.clear());
afterAll(() => processCluster.close());

describe('nodes whose addresses changed', () => {
  it('find each other whether one node or all nodes have moved', async () => {
    const nodes = await processCluster.machines('n1', 'n2', 'n3');
    const [n1, n2, n3] = nodes;
    const old = cluster(...nodes);
    await startReady(nodes, ...old);
    const writer = new Writer(...nodes);
    await writer.write();
    await n2.stop();
    await n2.move();
    n2.start(...cluster(...nodes));
    await untilVoters(n2, 'n1', 'n2', 'n3');
    await writer.write();
    // Restart the other nodes with the old list.
    for (const node of [n1, n3]) {
      await node.kill();
      node.start(...old);
      await untilVoters(n2, 'n1', 'n2', 'n3');
    }
    await writer.write();
    await writer.confirm(...nodes);
    for (const node of nodes) await node.stop();
    for (const node of nodes) await node.move();
    await startAll(nodes, ...cluster(...nodes));
    await writer.write();
    await untilVoters(n1, 'n1', 'n2', 'n3');
    await writer.confirm(...nodes);
  });

  it('find each other through a DNS name, even if another cluster has taken their old addresses', async () => {
    const nodes = await processCluster.machines('n1', 'n2', 'n3');
    const [n1, n2, n3] = nodes;
    const byName = ['--cluster', DNS_NAME, '--expect', '3'];
    await publishIn(processCluster.directory, nodes);
    await startReady(nodes, ...byName);
    const writer = new Writer(...nodes);
    await writer.write();
    await untilVoters(n1, 'n1', 'n2', 'n3');
    for (const node of nodes) await node.stop();
    const strangers = await processCluster.machines('n1', 'n2');
    [strangers[0].peers, strangers[1].peers] = [n1.peers, n2.peers];
    await startAll(strangers, ...cluster(...strangers));
    for (const node of nodes) await node.move();
    await publishIn(processCluster.directory, strangers);
    await startAll(nodes, ...byName);
    await n1.says(/belongs to a different cluster/);
    await publishIn(processCluster.directory, [...nodes, ...strangers]);
    await untilVoters(n1, 'n1', 'n2', 'n3');
    await writer.confirm(...nodes);
    await untilVoters(strangers[0], 'n1', 'n2');
    // Each node now restarts at the previous address of another node.
    for (const node of [...strangers, ...nodes]) await node.stop();
    [n1.peers, n2.peers, n3.peers] = [n2.peers, n3.peers, n1.peers];
    await startAll(nodes, ...byName);
    await writer.write();
    await untilVoters(n1, 'n1', 'n2', 'n3');
    await writer.confirm(...nodes);
  });

  it("can be given their new address with etcd's MemberUpdate while they are down", async () => {
    const nodes = await processCluster.machines('n1', 'n2', 'n3');
    const [n1, , n3] = nodes;
    await startReady(nodes, ...cluster(...nodes));
    const writer = new Writer(...nodes);
    await writer.write();
    await n3.kill();
    const where = async (): Promise<string | null | undefined> =>
      (await membersOf(n1)).find(({ name, active }) => name === 'n3' && !active)?.peerAddress;
    await untilWhileRunning('n3 to be silent', async () => (await where()) === n3.peers, n1);
    const { body } = await change(n1, 'POST', '/v3/cluster/member/list');
    const { ID } = (body as { members: { ID: string; name: string }[] }).members.find(
      ({ name }) => name === 'n3',
    ) ?? { ID: '' };
    await n3.move();
    const peerURLs = [`http://${n3.peers}`];
    expect(await change(n1, 'POST', '/v3/cluster/member/update', { ID, peerURLs })).toMatchObject({
      status: 200,
    });
    expect(await where()).toBe(n3.peers);
    n3.start(...cluster(...nodes));
    await untilVoters(n1, 'n1', 'n2', 'n3');
    await writer.write();
    await writer.confirm(...nodes);
  });
});
