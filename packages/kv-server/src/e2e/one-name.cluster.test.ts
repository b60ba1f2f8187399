import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import { Writer } from '../testing/background-writer.ts';
import { DNS_NAME, publishIn } from '../testing/dns-name.ts';
import {
  ask,
  ProcessCluster,
  startAll,
  startReady,
  untilVoters,
  type Machine,
} from '../testing/process-cluster.ts';

const BY_NAME = ['--cluster', DNS_NAME, '--expect', '3'];
const FIVE = ['n1', 'n2', 'n3', 'n4', 'n5'] as const;

let processCluster: ProcessCluster;

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
});
afterEach(() => processCluster.clear());
afterAll(() => processCluster.close());

/** Makes the DNS name resolve to these machines. */
async function publish(...machines: readonly Machine[]): Promise<void> {
  await publishIn(processCluster.directory, machines);
}

describe('nodes under one DNS name, with --expect 3', () => {
  it('form one cluster when five start at once', async () => {
    const nodes = await processCluster.machines(...FIVE);
    await publish(...nodes);
    await startReady(nodes, ...BY_NAME);
    await untilVoters(nodes[0], ...FIVE);
    const writer = new Writer(...nodes);
    await writer.write();
    await writer.confirm(...nodes);
  });

  it('form no second cluster when three of five have lost their disks', async () => {
    const nodes = await processCluster.machines(...FIVE);
    const [first, later] = [nodes.slice(0, 3), nodes.slice(3)];
    await publish(...first);
    await startAll(first, ...BY_NAME);
    await untilVoters(nodes[0], 'n1', 'n2', 'n3');
    await publish(...nodes);
    await startAll(later, ...BY_NAME);
    await untilVoters(nodes[0], ...FIVE);
    await new Writer(...nodes).write();

    for (const node of nodes) await node.kill();
    for (const node of first) await node.empty();
    await startAll(first, ...BY_NAME);
    // Each of the three nodes has found the other two, so its log message names only the addresses that do not respond.
    for (const node of first)
      await node.program.until('a log message that names only the silent addresses', ({ records }) =>
        records
          .map(({ msg }) => String(msg))
          .find(
            (said) =>
              said.includes('waits for every address of the DNS name') &&
              nodes.every((other) => said.includes(other.peers) === later.includes(other)),
          ),
      );
    await startAll(later, ...BY_NAME);
    for (const node of first) await node.says(/is trying to join the cluster/);
    for (const node of nodes) expect((await ask(node.url, 'GET', '/readyz'))?.status).toBe(503);
  });
});
