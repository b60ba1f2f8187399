// The bug: a crash during a defragmentation leaves a partial copy of the database, and the next defragmentation adds to
// that copy. A key that was deleted and compacted in between therefore reappears after a restart.
import assert from 'node:assert/strict';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { call, system } from '../releases/etcd-cluster.mjs';
import test, { maintain } from '../releases/etcd-defrag.mjs';
import { confirm, eventually, restart } from './script.mjs';

let folder;
function command(node) {
  if (node.index === 0) folder = join(node.dataDir, 'member', 'snap');
  return system.command(node);
}

async function bytesOfCopy() {
  const name = (await readdir(folder)).find((file) => file.startsWith('db.tmp'));
  return name === undefined ? 0 : (await stat(join(folder, name))).blocks * 512;
}

await confirm(test.with({ system: { ...system, command } }), async (cluster) => {
  const [node] = cluster.nodes;
  const [key, value] = [btoa('deleted'), btoa('x'.repeat(200))];
  await call(node, 'kv/put', { key, value });
  // These keys make the copying slow enough to be interrupted. The copy is committed every 10,000 keys, or about 3 MB.
  for (let batch = 0; batch < 1500; batch++) {
    const success = Array.from({ length: 100 }, (_, at) => ({
      requestPut: { key: btoa(`${batch}/${at}`), value },
    }));
    await eventually(() => call(node, 'kv/txn', { success }));
  }
  maintain(node).catch(() => {});
  await eventually(async () => (await bytesOfCopy()) > 8e6, 1);
  const kill = await cluster.inject('kill', node.id);
  assert((await bytesOfCopy()) > 0, 'The kill came after the defragmentation.');
  await kill.heal();

  await eventually(() => call(node, 'kv/deleterange', { key }));
  await maintain(node);
  await restart(cluster, node.id);
  const { kvs } = await eventually(() => call(node, 'kv/range', { key }));
  return kvs && 'a linearizable read returns a deleted key';
});
