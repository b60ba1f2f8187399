// The bug: a member that restarts applies the last grant of a permission again. Its auth revision is then ahead of the
// other members', so it skips the writes that came through those members.
import { setTimeout as delay } from 'node:timers/promises';

import test from '../releases/etcd-auth.mjs';
import { confirm, eventually, restart } from './script.mjs';

const invoke = (node, operation) =>
  eventually(async () => (await test.definition.client(node, { timeoutMs: 5000 })).invoke(operation));

await confirm(test, async (cluster) => {
  const [first, second] = cluster.nodes;
  await invoke(first, { f: 'add', key: 'set', value: 1 });
  // A member commits its database every 100 ms.
  await delay(2000);
  await restart(cluster, second.id);
  await invoke(first, { f: 'add', key: 'set', value: 2 });
  const { value } = await invoke(second, { f: 'read', key: 'set' });
  return !value.includes(2) && 'a linearizable read lacks an acknowledged write';
});
