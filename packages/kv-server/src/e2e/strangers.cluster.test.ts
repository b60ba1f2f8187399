import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import { Writer } from '../testing/background-writer.ts';
import { ask, cluster, ProcessCluster, startAll, untilVoters } from '../testing/process-cluster.ts';

let processCluster: ProcessCluster;

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
});
afterEach(() => processCluster.clear());
afterAll(() => processCluster.close());

describe('two clusters that were created separately', () => {
  it('stay separate when a node of one cluster takes the address of a node of the other', async () => {
    const here = await processCluster.machines('n1', 'n2', 'n3');
    const there = await processCluster.machines('n1', 'n2', 'n3');
    const [lists, writers] = [
      [cluster(...here), cluster(...there)],
      [new Writer(...here), new Writer(...there)],
    ] as const;
    await startAll(here, ...lists[0]);
    await startAll(there, ...lists[1]);
    for (const writer of writers) await writer.write();
    await here[1].stop();
    await there[1].stop();
    const before = [there[1].peers, there[1].clients];
    // By mistake, an operator starts this node with the command line of the other cluster's n2.
    there[1].peers = here[1].peers;
    there[1].clients = here[1].clients;
    there[1].start(...lists[0]);
    await there[1].says(/a different cluster with the same name/);
    await here[0].says(/a different cluster with the same name/);
    await new Writer(here[0], here[2]).write();
    expect(await ask(here[0].url, 'GET', '/v1/members/n2/status')).toMatchObject({
      body: { code: 'node_unreachable' },
    });
    [there[1].peers = '', there[1].clients = ''] = before;
    await there[1].kill();
    here[1].start(...lists[0]);
    there[1].start(...lists[1]);
    await untilVoters(here[1], 'n1', 'n2', 'n3');
    await untilVoters(there[1], 'n1', 'n2', 'n3');
    await writers[0].confirm(...here);
    await writers[1].confirm(...there);
  });
});
