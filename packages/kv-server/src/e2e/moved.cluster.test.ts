import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import { Writer } from '../testing/background-writer.ts';
import {
  change,
  cluster,
  membersOf,
  ProcessCluster,
  untilWhileRunning,
  untilVoters,
} from '../testing/process-cluster.ts';

let processCluster: ProcessCluster;

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
});
afterEach(() => processCluster.clear());
afterAll(() => processCluster.close());

describe('nodes whose addresses changed', () => {
  it('find each other, one of them with the old list of the others, and all of them with a new one', async () => {
    const nodes = await processCluster.machines('n1', 'n2', 'n3');
    const [n1, n2, n3] = nodes;
    const old = cluster(...nodes);
    for (const node of nodes) node.start(...old);
    const writer = new Writer(...nodes);
    await writer.write();
    await n2.stop();
    await n2.move();
    n2.start(...cluster(...nodes));
    await untilVoters(n2, 'n1', 'n2', 'n3');
    await writer.write();
    // The others still have the old list, and are started again with it.
    for (const node of [n1, n3]) {
      await node.kill();
      node.start(...old);
      await untilVoters(n2, 'n1', 'n2', 'n3');
    }
    await writer.write();
    await writer.confirm(...nodes);
    for (const node of nodes) await node.stop();
    for (const node of nodes) await node.move();
    for (const node of nodes) node.start(...cluster(...nodes));
    await writer.write();
    await untilVoters(n1, 'n1', 'n2', 'n3');
    await writer.confirm(...nodes);
  });

  it('are expected where an operator of etcd says, while they are away', async () => {
    const nodes = await processCluster.machines('n1', 'n2', 'n3');
    const [n1, , n3] = nodes;
    for (const node of nodes) node.start(...cluster(...nodes));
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
