// Three etcd members. Each client attaches its keys to a lease that outlasts the run.
import { randomBytes } from 'node:crypto';

import { defineTest } from '@seaworthy/chaos/runner';

import { call, invokeOnSet, system } from './etcd-cluster.mjs';

async function client(node, { timeoutMs }) {
  const lease = String(randomBytes(8).readBigInt64BE());
  await call(node, 'lease/grant', { ID: lease, TTL: 86_400 }, { signal: AbortSignal.timeout(timeoutMs) });
  return { invoke: (operation, signal) => invokeOnSet(node, operation, { lease, signal }) };
}

export default defineTest({ system, client, workload: 'set' });
