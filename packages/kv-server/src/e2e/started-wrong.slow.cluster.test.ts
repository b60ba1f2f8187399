import { rename, rm } from 'node:fs/promises';

import { nameOf } from '@seaworthy/replica/internal';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import { Writer } from '../testing/background-writer.ts';
import {
  change,
  cluster,
  findLeader,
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

describe('mistakes in starting nodes', () => {
  it('members that are restarted without --cluster remain members of their cluster', async () => {
    const nodes = await processCluster.machines('n1', 'n2', 'n3');
    const [, , n3] = nodes;
    const list = cluster(...nodes);
    await startReady(nodes, ...list);
    const writer = new Writer(...nodes);
    await writer.write();
    await n3.stop();
    await writer.write();
    n3.start();
    await writer.write();
    await writer.confirm(...nodes);
    for (const node of nodes) await node.stop();
    // Started alone, the node still knows its peers and does not form a cluster of one.
    n3.start();
    const voters = await untilWhileRunning('a status of n3', async () => (await n3.status())?.voters, n3);
    expect(voters).toEqual(['n1', 'n2', 'n3']);
    await startAll(nodes.slice(0, 2));
    await writer.write();
    for (const node of nodes) await node.stop();
    await startAll(nodes, ...list);
    await writer.write();
    await writer.confirm(...nodes);
  });

  it('neither --cluster nor --join merges nodes that have already formed separate clusters', async () => {
    const nodes = await processCluster.machines('n1', 'n2');
    const [n1, n2] = nodes;
    const writers = nodes.map((node) => new Writer(node)) as [Writer, Writer];
    await startReady(nodes);
    for (const writer of writers) await writer.write();
    for (const [node, other] of [nodes, [n2, n1]] as const) {
      await node.stop();
      node.start(...cluster(...nodes));
      expect(await node.refusal()).toContain(`of a different cluster than ${other.name}`);
      if (node === n1) await n1.start().ready();
    }
    n2.start('--join', n1.peers);
    expect(await n2.refusal()).toMatch(/contains n2 of a different cluster than n1/);
    n2.start();
    await writers[0].confirm(n1);
    await writers[1].confirm(n2);
  });

  it('a node that is restarted under a new name exits and suggests --node-id', async () => {
    const [old, renamed] = await processCluster.machines('3f2a9c', '9be04d');
    await old.start().ready();
    await old.stop();
    await rm(renamed.directory, { recursive: true, force: true });
    await rename(old.directory, renamed.directory);
    expect(await renamed.start().refusal()).toContain('set --node-id');
    expect(renamed.program.stdout).toContain('3f2a9c');
  });

  it('a node warns if it advertises a port on which it does not listen', async () => {
    const [n1, n2] = await processCluster.machines('n1', 'n2');
    n2.start('--cluster', `n1=${n1.peers},n2=127.0.0.1:1`);
    expect(await n2.says(/advertises 127\.0\.0\.1:1 to the other nodes, but listens on port/)).toContain(
      n2.peers.split(':')[1],
    );
  });

  it('nodes that are started at different times form one cluster once all of them are running', async () => {
    const nodes = await processCluster.machines('n1', 'n2', 'n3');
    const [n1, n2, n3] = nodes;
    const list = cluster(...nodes);
    n3.start(...list);
    await n3.says(/waits for all initial members \(n1, n2, n3\)/);
    n1.start(...list);
    await n1.says(/waits for all initial members \(n1, n2, n3\)/);
    // An impatient operator restarts one node.
    await n1.kill();
    n1.start(...list);
    expect(await n1.says(/waits for all initial members \(n1, n2, n3\)/)).toContain(n2.peers);
    expect(await n1.status()).toBeNull();
    n2.start(...list);
    const writer = new Writer(...nodes);
    await writer.write();
    await writer.confirm(...nodes);
  });

  it('a second node with the name of a running member is refused, and the first remains a member', async () => {
    const nodes = await processCluster.machines('n1', 'n2', 'n3');
    const [n1, n2] = nodes;
    const list = cluster(...nodes);
    await startReady(nodes, ...list);
    const writer = new Writer(...nodes);
    await writer.write();
    const [twin] = await processCluster.machines('n2');
    twin.start('--join', n1.peers);
    expect(await twin.refusal()).toMatch(
      /n2 is already a running member at .*; give the new node a --node-id other than n2/,
    );
    // The second node is also refused if it uses the cluster's --cluster list with its own address substituted.
    twin.start(...cluster(n1, twin, nodes[2]));
    expect(await twin.refusal()).toMatch(
      /n2 is already a running member at .*; give the new node a --node-id other than n2/,
    );
    expect((await n2.status())?.voters).toEqual(['n1', 'n2', 'n3']);
    await writer.write();
    await writer.confirm(...nodes);
  });

  it('a new cluster does not form while two of its nodes have the same name', async () => {
    const nodes = await processCluster.machines('n1', 'n2', 'n2');
    const [n1, n2, twin] = nodes;
    const [n3] = await processCluster.machines('n3');
    // The third node's configuration was copied from the second node, and the operator forgot to change --node-id.
    const list = ['--cluster', `n1=${n1.peers},n2=${n2.peers},n3=${twin.peers}`];
    await startAll(nodes, ...list);
    expect(await n1.says(/another node answers/)).toContain(
      `waits for n3, but another node answers at ${twin.peers}`,
    );
    await twin.kill();
    n3.peers = twin.peers;
    n3.start(...list);
    const writer = new Writer(n1, n2, n3);
    await writer.write();
    await writer.confirm(n1, n2, n3);
  });

  it('a cluster that has grown keeps all its members if some nodes restart with the old --cluster list', async () => {
    const nodes = await processCluster.machines('n1', 'n2', 'n3');
    const [n1, n2, n3] = nodes;
    const old = cluster(...nodes);
    await startReady(nodes, ...old);
    const writer = new Writer(...nodes);
    await writer.write();
    const [n4, n5] = await processCluster.machines('n4', 'n5');
    await startAll([n4, n5], '--join', n1.peers);
    await untilVoters(n4, 'n1', 'n2', 'n3', 'n4', 'n5');
    const all = [...nodes, n4, n5];
    for (const node of all) await node.kill();
    // Only n4 and n5 will get the new --cluster list. The other three nodes restart first, with the old list, and could
    // form a majority of it.
    await startAll(nodes, ...old);
    const { leader } = await findLeader(...nodes);
    expect((await leader.status())?.voters.map(nameOf).sort()).toEqual(['n1', 'n2', 'n3', 'n4', 'n5']);
    await startAll([n4, n5], ...cluster(...all));
    await writer.write();
    await writer.confirm(...all);
    // Remove one of the three original nodes, although every `--cluster` list still names it.
    expect(await change(n4, 'DELETE', '/v1/members/n2')).toMatchObject({ status: 200 });
    expect(await n2.program.exited()).toBe(0);
    const left = [n1, n3, n4, n5];
    for (const node of left) await node.kill();
    await startAll(left, ...cluster(...all));
    await writer.write();
    await writer.confirm(...left);
  });
});
