import { setTimeout as sleep } from 'node:timers/promises';

import { prefixRange } from '../clients/etcd.mjs';
import { keyAt, PREFIX, VALUE } from '../data.mjs';
import { putAll } from '../fill.mjs';

/** A quiet server begins to free memory within a second. */
const RECLAIM_MS = 1100;
const STATUS = 's'.repeat(1000);

export const HISTORY = [
  {
    name: 'delete keys in one call',
    size: 5000,
    isAtomic: true,
    suitsEtcd: true,
    prepare: async (server, size) => {
      await putAll(server, size);
      await server.native.count({ prefix: PREFIX });
      return () => deleteAll(server);
    },
  },
  {
    name: 'compact changes',
    size: 100_000,
    suitsEtcd: true,
    prepare: async (server, size) => {
      await putAll(server, size, (at) => [keyAt(at % 2 === 0 ? at : at % 1000), VALUE]);
      return compactionUpToNow(server);
    },
  },
  {
    name: 'compact up to a deletion of keys, then past it',
    size: 5000,
    suitsEtcd: true,
    prepare: async (server, size) => {
      // Interleave the keys with values that become garbage, so that the last versions of the deleted keys have to be
      // moved.
      await putAll(server, 2 * size, (at) =>
        at % 2 === 0 ? [keyAt(at), VALUE] : [`status-${at % 1000}`, STATUS],
      );
      const upTo = await compactionUpToNow(server);
      await deleteAll(server);
      const past = await compactionUpToNow(server);
      return () => upTo().then(past);
    },
  },
];

export function deleteAll({ etcd }) {
  return etcd.call('DeleteRange', prefixRange(PREFIX));
}

async function compactionUpToNow({ native }) {
  const { revision } = await native.put('mark', VALUE);
  return async () => {
    await native.compact(revision);
    await sleep(RECLAIM_MS);
  };
}
