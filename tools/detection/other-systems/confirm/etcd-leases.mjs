// A member that restarts forgets the leases with negative ids, and then skips the writes that use them.
import { call, invokeOnSet } from '../releases/etcd-cluster.mjs';
import test from '../releases/etcd-leases.mjs';
import { confirm, eventually, restart } from './script.mjs';

await confirm(test, async (cluster) => {
  const [first, second] = cluster.nodes;
  const lease = '-7';
  const add = (value) => eventually(() => invokeOnSet(first, { f: 'add', key: 'set', value }, { lease }));
  const read = () => eventually(() => invokeOnSet(second, { f: 'read', key: 'set' }, {}));
  await call(first, 'lease/grant', { ID: lease, TTL: 86_400 });
  await add(1);
  await read();
  // This commits the member's database, so that it will not apply the grant again.
  await call(second, 'maintenance/hash', {});
  await restart(cluster, second.id);
  await add(2);
  return !(await read()).value.includes(2) && 'a linearizable read lacks an acknowledged write';
});
