import { etcdMutex, etcdSession } from './etcd-concurrency.ts';
import { EtcdGateway, fromBase64, rangeOf, toBase64, type EtcdKeyValue } from './etcd-gateway.ts';
import type { Host } from './host.ts';
import type { Access } from './native-client.ts';
import { DATA_PREFIX, type Change, type StoreClient } from './store-client.ts';

/** An empty store has revision 1 in etcd's API, and 0 in the native one. */
const OFFSET = 1;

export function etcdClient(name: string, host: Host, access: Access): StoreClient {
  const gateway = new EtcdGateway(host, access);
  return {
    name,
    api: 'etcd',
    put: async (key, value) => {
      const { header } = await gateway.call('kv/put', { key: toBase64(key), value: toBase64(value) });
      return Number(header.revision) - OFFSET;
    },
    get: async (key) => {
      const { header, kvs: [found] = [] } = await gateway.call('kv/range', { key: toBase64(key) });
      return { revision: Number(header.revision) - OFFSET, found: found ? changeOf(found) : null };
    },
    watch: (since, signal, onChange) =>
      gateway.watch(rangeOf(DATA_PREFIX), since + OFFSET, signal, ({ kv }) => onChange(changeOf(kv))),
    lease: (ttlMs) => etcdSession(host, gateway, ttlMs),
    lock: async (lockName, ttlMs) => etcdMutex(gateway, await etcdSession(host, gateway, ttlMs), lockName),
  };
}

function changeOf({ key, value, mod_revision: revision }: EtcdKeyValue): Change {
  return { key: fromBase64(key), value: fromBase64(value), revision: Number(revision) - OFFSET };
}
