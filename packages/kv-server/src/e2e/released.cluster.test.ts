import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';

import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';

import { Writer } from '../testing/background-writer.ts';
import { cluster, ProcessCluster, untilVoters, type Machine } from '../testing/process-cluster.ts';

/**
 * The files that build 0fd5ceb stored, by path. n1 was the leader, accepted the writes old-0 to old-9, and was then
 * killed. n2 and n3 accepted the remaining writes, with n3 as the leader. None of the logs records who the members are.
 */
const DATA = new URL('released-0fd5ceb.test.json.gz', import.meta.url);
const KEYS = 20;

let processCluster: ProcessCluster;
let nodes: readonly [Machine, Machine, Machine];
let writer: Writer;

beforeAll(async () => {
  processCluster = await ProcessCluster.open();
});
beforeEach(async () => {
  nodes = await processCluster.machines('n1', 'n2', 'n3');
  writer = new Writer(...nodes);
  for (let count = 0; count < KEYS; count++) writer.recall(`old-${count}`, `value ${count}`);
  const files = JSON.parse(gunzipSync(await readFile(DATA)).toString()) as Record<string, string>;
  for (const { name, directory } of nodes) {
    await mkdir(join(directory, 'snapshots'), { recursive: true });
    for (const [path, bytes] of Object.entries(files)) {
      if (!path.startsWith(`${name}/`)) continue;
      const file = join(directory, path.slice(name.length + 1));
      await mkdir(dirname(file), { recursive: true });
      await writeFile(file, bytes, 'base64');
    }
  }
});
afterEach(() => processCluster.clear());
afterAll(() => processCluster.close());

describe('data that was written by build 0fd5ceb', () => {
  it('is upgraded with its original --cluster list, and afterwards keeps its members without a list', async () => {
    for (const node of nodes) node.start(...cluster(...nodes));
    await writer.write();
    await writer.confirm(...nodes);
    for (const node of nodes) await node.kill();
    for (const node of nodes) node.start();
    await writer.write();
    await writer.confirm(...nodes);
  });

  it('does not replace the real cluster if a node is started without --cluster', async () => {
    const [n1, n2, n3] = nodes;
    const list = cluster(...nodes);
    n2.start();
    expect(await n2.refusal()).toMatch(/contains data of a cluster with n3 .*list all members in --cluster/);
    // n1 is able to start alone: the other nodes are down, and its last vote was for itself, just like that of a
    // single-node cluster.
    n1.start();
    await new Writer(n1).write();
    for (const node of [n2, n3]) node.start(...list);
    expect(await n1.refusal()).toMatch(/n\d of another cluster has n1 as a member/);
    await writer.write();
    // n1 has continued as a cluster of one, and can no longer be merged with the others.
    n1.start(...list);
    expect(await n1.refusal()).toMatch(
      /n1 of a different cluster than n\d .* move it away and start with an empty directory/,
    );
    await n1.empty();
    n1.start(...list);
    await untilVoters(n2, 'n1', 'n2', 'n3');
    await writer.write();
    await writer.confirm(...nodes);
  });

  it('is upgraded with a list that names an extra node, which then becomes a voter', async () => {
    const [n4] = await processCluster.machines('n4');
    const list = cluster(...nodes, n4);
    for (const node of nodes) node.start(...list);
    await writer.write();
    await writer.confirm(...nodes);
    n4.start(...list);
    await untilVoters(n4, 'n1', 'n2', 'n3', 'n4');
    await writer.write();
    await writer.confirm(...nodes, n4);
  });
});
