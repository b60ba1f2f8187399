import { join } from 'node:path';

import { isFullSweep } from '@seaworthy/test-support';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';

import { Writer } from '../testing/background-writer.ts';
import {
  cluster,
  findLeader,
  ProcessCluster,
  startReady,
  untilVoters,
  type Machine,
} from '../testing/process-cluster.ts';

let processCluster: ProcessCluster;
let copy: string;
let newest: string;
/** A shared cluster. Every test except the last leaves the cluster as it found it. */
let nodes: readonly [Machine, Machine, Machine];
let list: string[];
let writer: Writer;
/** The node whose directory is copied. */
let node: Machine;

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
  copy = join(processCluster.directory, 'copy');
  newest = join(processCluster.directory, 'newest');
  nodes = await processCluster.machines('n1', 'n2', 'n3');
  list = cluster(...nodes);
  await startReady(nodes, ...list);
  writer = new Writer(...nodes);
  await writer.write();
});
beforeEach(async () => {
  node = (await findLeader(...nodes)).followers[0] as Machine;
});
afterAll(() => processCluster.close());

const OUTDATED = /old copy of the directory was restored, or another process uses a copy/;

describe('a copy of the data directory', () => {
  it('is refused if it lacks writes that the node has acknowledged', async () => {
    await node.copyTo(copy);
    await writer.write();
    await node.stop();
    await node.copyTo(newest);
    await node.restoreFrom(copy);
    node.start(...list);
    expect(await node.refusal()).toMatch(OUTDATED);
    await writer.write();
    // Follow the advice in the error message.
    await node.restoreFrom(newest);
    node.start(...list);
    await writer.write();
    await writer.confirm(...nodes);
    await node.kill();
    await node.restoreFrom(copy);
    node.start(...list);
    expect(await node.refusal()).toMatch(OUTDATED);
    await node.empty();
    node.start(...list);
    await untilVoters(node, 'n1', 'n2', 'n3');
    await writer.confirm(...nodes);
  });

  // The remaining cases run only nightly.
  if (!isFullSweep()) return;

  it('is refused if the node has run since the copy was made', async () => {
    await node.stop();
    await node.copyTo(copy);
    node.start(...list);
    await node.ready();
    await node.stop();
    await node.restoreFrom(copy);
    node.start(...list);
    expect(await node.refusal()).toMatch(OUTDATED);
    await writer.write();
    await node.empty();
    node.start(...list);
    await untilVoters(node, 'n1', 'n2', 'n3');
    await writer.confirm(...nodes);
  });

  it('is refused while the original node runs, and does not disturb that node', async () => {
    const [twin] = await processCluster.machines(node.name);
    // Try the original --cluster list, a list that was adapted to the copy's address, and no list.
    const adapted = cluster(...nodes.map((each) => (each === node ? twin : each)));
    for (const flags of [list, adapted, []]) {
      await node.copyTo(twin.directory);
      twin.start(...flags);
      expect(await twin.refusal()).toContain(`is already running at ${node.peers}`);
    }
    await writer.write();
    await node.copyTo(twin.directory);
    await writer.write();
    twin.start(...adapted);
    expect(await twin.refusal()).toMatch(/is already running|old copy/);
    await writer.write();
    await writer.confirm(...nodes);
  });

  it('is refused while the original node runs, also in a cluster of one node', async () => {
    const [alone, twin] = await processCluster.machines('n1', 'n1');
    alone.start();
    const client = new Writer(alone, twin);
    await client.write();
    await alone.copyTo(twin.directory);
    twin.start();
    expect(await twin.refusal()).toContain(`n1 is already running at ${alone.peers}`);
    await client.write();
    await client.confirm(alone);
  });

  it('replaces the original for good once a node has run on the copy', async () => {
    await node.stop();
    const [twin] = await processCluster.machines(node.name);
    await node.copyTo(twin.directory);
    const others = nodes.filter((each) => each !== node);
    twin.start(...cluster(...others, twin));
    await twin.ready();
    await writer.write();
    node.start(...list);
    expect(await node.refusal()).toMatch(/is already running|old copy/);
    await twin.stop();
    node.start(...list);
    expect(await node.refusal()).toMatch(OUTDATED);
    await writer.write();
    twin.start(...cluster(...others, twin));
    await writer.confirm(twin, ...others);
  });
});
