// What paged lists of kube-apiserver, which must be on the PATH, cost one node of Seaworthy and one of etcd. CPU time and
// memory are the store's.
// npx nx run tools:bench apiserver [--objects 100000] [--etcd PROGRAM] [--skip-etcd]
//   [--checkout DIRECTORY: a built checkout, in the place of this one] [--dir DIRECTORY]
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';

import { startApiServer } from '../apiserver/api-server.mjs';
import { createThroughApi, listInPages, writeToStore } from '../apiserver/config-maps.mjs';
import { positive } from '../flags.mjs';
import { compareSystems, SYSTEM_FLAGS } from '../large/compare.mjs';
import { memoryOf, settle, usageDuring } from '../large/usage.mjs';

const MOST_CREATED = 1000;

const { values: flags } = parseArgs({
  options: { ...SYSTEM_FLAGS, objects: { type: 'string', default: '100000' } },
});
const objects = Math.ceil(positive('--objects', flags.objects));
const created = Math.min(objects, MOST_CREATED);

await compareSystems(flags, async ({ node, directory, note }) => {
  const ask = await startApiServer(directory, node.endpoint);
  note(`create ${created}`, await usageDuring(node, () => createThroughApi(ask, created)));
  await writeToStore(node.client, created, objects);
  await settle(node);
  note(`${objects} objects`, memoryOf(node));
  for (const name of ['first list', 'second list']) note(name, await measureList(node, ask));
});

async function measureList(node, ask) {
  const names = [];
  let pages = 0;
  const usage = await usageDuring(node, async () => {
    for await (const items of listInPages(ask)) {
      names.push(...items.map(({ metadata }) => metadata.name));
      // As in a cluster that is in use, the later pages are read at a past revision.
      if (pages++ === 0) await node.client.put('/unrelated', Buffer.from('write'));
    }
  });
  assert.equal(names.length, objects, `${names.length} of ${objects} objects were listed`);
  assert.equal(new Set(names).size, objects, 'objects were listed twice');
  return { ...usage, 'CPU ms per page': (usage['CPU s'] * 1000) / pages };
}
