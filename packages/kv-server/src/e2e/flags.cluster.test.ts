import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import { Writer } from '../testing/background-writer.ts';
import { cluster, ProcessCluster, startAll, startReady } from '../testing/process-cluster.ts';

let processCluster: ProcessCluster;

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
});
afterEach(() => processCluster.clear());
afterAll(() => processCluster.close());

describe('a node that is started with the wrong --cluster', () => {
  it('remains a member if the list is left out', async () => {
    const nodes = await processCluster.machines('n1', 'n2', 'n3');
    const [, , n3] = nodes;
    const list = cluster(...nodes);
    await startReady(nodes, ...list);
    const writer = new Writer(...nodes);
    await writer.write();
    await n3.stop();
    await writer.write();
    // Start the node without the list, first while the others run, and then while they are down.
    n3.start();
    await writer.write();
    await writer.confirm(...nodes);
    for (const node of nodes) await node.stop();
    n3.start();
    await n3.program.logged('serving');
    const alone = await n3.status();
    expect(alone?.voters).toEqual(['n1', 'n2', 'n3']);
    // Start all nodes with the correct list again.
    await n3.stop();
    await startAll(nodes, ...list);
    await writer.write();
    await writer.confirm(...nodes);
  });
});
