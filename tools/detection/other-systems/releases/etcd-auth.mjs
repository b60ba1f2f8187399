// Three etcd members with authentication. When a client adds to a set, it also grants the role `readers` permission to
// read that set.
import { defineTest } from '@seaworthy/chaos/runner';

import { call, invokeOnSet, rangeOf, system } from './etcd-cluster.mjs';

const root = { name: 'root', password: 'secret' };

async function form([node], signal) {
  await call(node, 'auth/user/add', root, { signal });
  await call(node, 'auth/user/grant', { user: root.name, role: 'root' }, { signal });
  await call(node, 'auth/role/add', { name: 'readers' }, { signal });
  await call(node, 'auth/enable', {}, { signal });
}

async function client(node, { timeoutMs }) {
  const { token } = await call(node, 'auth/authenticate', root, { signal: AbortSignal.timeout(timeoutMs) });
  const shared = new Set();
  return {
    async invoke(operation, signal) {
      const { f, key } = operation;
      const answer = await invokeOnSet(node, operation, { token, signal });
      if (f === 'add' && !shared.has(key)) {
        await call(node, 'auth/role/grant', { name: 'readers', perm: rangeOf(key) }, { token, signal });
        shared.add(key);
      }
      return answer;
    },
  };
}

// Clients log in again after each error, which would take a lot of CPU time at the default bcrypt cost.
const command = (node) => [...system.command(node), '--bcrypt-cost', '4'];

export default defineTest({ system: { ...system, command, form }, client, workload: 'set' });
