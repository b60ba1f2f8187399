import { isFullSweep } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { Writer } from '../testing/background-writer.ts';
import {
  cluster,
  findLeader,
  ProcessCluster,
  startAll,
  startReady,
  untilVoters,
  type Machine,
} from '../testing/process-cluster.ts';

let processCluster: ProcessCluster;
/** A cluster that the tests share. Each test leaves it in the state in which it found it. */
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

describe('a node whose disk was emptied', () => {
  it('does not vote, so the cluster waits for the only other node that has the latest writes', async () => {
    const [n1, n2, n3] = nodes;
    await n3.stop();
    await writer.write();
    await n1.stop();
    await n2.stop();
    await n2.empty();
    n2.start(...list);
    n3.start(...list);
    // While n3 is still starting, n2 logs a different reason for waiting.
    await n2.says(/is trying to join the cluster.*a majority of the voters n1, n2, n3/);
    expect(await n2.status()).toBeNull();
    n1.start(...list);
    await writer.write();
    await untilVoters(n1, 'n1', 'n2', 'n3');
    await writer.confirm(...nodes);
  });

  // The remaining cases run only nightly.
  if (!isFullSweep()) return;

  it('catches up, so that the cluster survives the loss of another node', async () => {
    const { followers } = await findLeader(...nodes);
    const [first, second] = followers as [Machine, Machine];
    await first.kill();
    await first.empty();
    first.start(...list);
    await writer.write();
    await first.ready();
    await second.kill();
    await writer.write();
    second.start(...list);
    await writer.confirm(...nodes);
    for (const node of nodes) await node.kill();
    await startAll(nodes, ...list);
    await writer.confirm(...nodes);
  });

  it('is refused if it is started without --cluster while the other members run', async () => {
    const [, n2] = nodes;
    await n2.kill();
    await n2.empty();
    n2.start();
    // If the machine is so slow that no peer connects in time, the node first forms a cluster of its own. It exits when
    // the leader then reports it as a member of the existing cluster.
    expect(await n2.refusal()).toMatch(
      /was started without other members, but n.* have it as a member.*--cluster|of a separate cluster, but n.* of another cluster/,
    );
    await n2.empty();
    n2.start(...list);
    await writer.write();
    await untilVoters(n2, 'n1', 'n2', 'n3');
    await writer.confirm(...nodes);
  });

  it('exits if it has formed its own cluster and the other members return', async () => {
    const [n1, n2, n3] = nodes;
    for (const node of nodes) await node.stop();
    await n2.empty();
    // With its peers down, the node is indistinguishable from a new one.
    n2.start();
    await new Writer(n2).write();
    await startAll([n1, n3], ...list);
    expect(await n2.refusal()).toMatch(
      /contains n2 of a separate cluster, but n\S+ of another cluster has n2\S* as a member.*exist only in this directory/,
    );
    await writer.write();
    await n2.empty();
    n2.start(...list);
    await untilVoters(n1, 'n1', 'n2', 'n3');
    await writer.confirm(...nodes);
  });

  it('suggests the command "recover" if two of three disks were emptied', async () => {
    const [n1, n2, n3] = nodes;
    await writer.confirm(n3);
    for (const node of nodes) await node.kill();
    await n1.empty();
    await n2.empty();
    await startAll(nodes, ...list);
    for (const node of [n1, n2])
      expect(await node.says(/knows no leader/)).toContain('seaworthy-server recover');
    await n3.stop();
    expect(await n3.run('recover', n3.directory, '--yes')).toContain(`--join ${n3.peers}`);
    n3.start(...list);
    // The --cluster list of n1 and n2 still describes the old cluster.
    for (const node of [n1, n2]) expect(await node.refusal()).toContain(`--join ${n3.peers}`);
    await startAll([n1, n2], '--join', n3.peers);
    await writer.write();
    await untilVoters(n3, 'n1', 'n2', 'n3');
    await writer.confirm(...nodes);
  });

  it('rejoins a cluster of five at the same time as a second emptied node', async () => {
    await processCluster.clear();
    const nodes = await processCluster.machines('n1', 'n2', 'n3', 'n4', 'n5');
    const [, n2, , n4] = nodes;
    const list = cluster(...nodes);
    await startReady(nodes, ...list);
    const writer = new Writer(...nodes);
    await writer.write();
    await Promise.all([n2.kill(), n4.kill()]);
    await Promise.all([n2.empty(), n4.empty()]);
    await writer.write();
    n2.start(...list);
    n4.start(...list);
    await Promise.all([n2.ready(), n4.ready()]);
    await untilVoters(n2, 'n1', 'n2', 'n3', 'n4', 'n5');
    await writer.confirm(...nodes);
  });
});
