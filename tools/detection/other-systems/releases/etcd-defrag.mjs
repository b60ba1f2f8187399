// Three etcd members with regular maintenance: each is compacted and defragmented every ten seconds.
import { defineTest } from '@seaworthy/chaos/runner';

import { call, system } from './etcd-cluster.mjs';

const MAINTENANCE_MS = 10_000;
const maintainedAt = new Map();

export async function maintain(node, signal) {
  const { header } = await call(node, 'maintenance/status', {}, { signal });
  // The call fails if another member has just compacted this revision, which is harmless.
  await call(node, 'kv/compaction', { revision: header.revision, physical: true }, { signal }).catch(
    () => {},
  );
  await call(node, 'maintenance/defragment', {}, { signal });
}

function maintainIfDue(node) {
  if (performance.now() - (maintainedAt.get(node.id) ?? 0) < MAINTENANCE_MS) return;
  maintainedAt.set(node.id, performance.now());
  maintain(node, AbortSignal.timeout(MAINTENANCE_MS)).catch(() => {});
}

const client = (node) => ({
  async invoke({ f, key: name, value }, signal) {
    maintainIfDue(node);
    const key = btoa(name);
    const kv = (method, request) => call(node, `kv/${method}`, request, { signal });
    async function get() {
      const { kvs } = await kv('range', { key });
      return kvs ? atob(kvs[0].value) : null;
    }
    async function cas(expected, next) {
      const condition =
        expected === null ? { target: 'VERSION', version: 0 } : { target: 'VALUE', value: btoa(expected) };
      const success = [{ requestPut: { key, value: btoa(next) } }];
      return (await kv('txn', { compare: [{ key, ...condition }], success })).succeeded ?? false;
    }

    if (f === 'get') return { type: 'ok', value: await get() };
    if (f === 'cas') return { type: 'ok', value: await cas(...value) };
    if (f === 'append') {
      const old = await get();
      return { type: (await cas(old, (old ?? '') + value)) ? 'ok' : 'fail' };
    }
    await (f === 'put' ? kv('put', { key, value: btoa(value) }) : kv('deleterange', { key }));
    return { type: 'ok' };
  },
});

export default defineTest({ system, client, workload: 'kv' });
