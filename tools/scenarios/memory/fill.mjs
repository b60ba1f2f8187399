import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';

import { inBatches, MIB, until } from '@seaworthy/test-support';

import { EtcdClient } from './etcd-client.mjs';

/** The maximum number of operations in a transaction, as in etcd. */
const MOST_OPERATIONS = 128;

export const keyOf = (number) => `k${number.toString(36).padStart(6, '0')}`;

/** Gives `work` its own gRPC connection to a node. */
export async function withGrpc(cluster, node, work) {
  const client = new EtcdClient(cluster.endpointOf(node));
  try {
    return await work(client);
  } finally {
    client.close();
  }
}

/**
 * Writes the keys numbered `from` up to, but not including, `to` in large transactions, and waits until n1 has applied
 * them.
 */
export function fill(cluster, { from, to, valueBytes }) {
  const value = randomBytes(valueBytes);
  const size = Math.min(MOST_OPERATIONS, Math.ceil(MIB / 2 / valueBytes));
  return withGrpc(cluster, 'n1', async (client) => {
    await inBatches({ from, to, size, width: 4 }, (numbers) =>
      client.putAll(numbers.map((number) => [keyOf(number), value])),
    );
    await until('n1 to answer a read', () => client.range({ end: '' }), { retryOnError: true });
  });
}

/**
 * Fills a fraction of the quota. It works in several steps, because only the server knows how much of the quota a key
 * uses.
 */
export async function fillQuota(cluster, share, valueBytes) {
  const quota = await until('a quota', () => cluster.metric('n1', 'quota_bytes'), {
    accept: (bytes) => bytes > 0,
  });
  let [keys, used] = [0, 0];
  while (used < share * quota) {
    const more = keys === 0 ? 1 : Math.ceil((0.9 * (share * quota - used)) / (used / keys));
    await fill(cluster, { from: keys, to: keys + more, valueBytes });
    keys += more;
    used = await cluster.metric('n1', 'quota_used_bytes');
    assert.ok(used > 0, 'the server reports no use of its quota');
  }
  return { keys, used, quota };
}
