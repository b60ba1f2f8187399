import { etcdRevision } from '../clients/etcd.mjs';
import { randomKey, times, VALUE } from '../data.mjs';
import { rows } from './row.mjs';

export const GETS = gets('get', () => ({}));

export const READS = [
  ...GETS,
  ...gets('get, serializable', () => ({ consistency: 'serializable' })),
  ...gets('get at a past revision', ({ pastRevision }) => ({ revision: pastRevision })),
  ...rows('get 10 keys', {
    native: (kv, server) => kv.getMany(times(10, () => randomKey(server))),
    check: (items) => !items.includes(null),
  }),
];

function gets(name, optionsOf) {
  return rows(name, {
    native: (kv, server) => kv.get(randomKey(server), optionsOf(server)),
    http: (http, server) => http.get(`/v1/kv/${randomKey(server)}`, optionsOf(server)),
    lines: (lines, server) => lines.call('get', { key: randomKey(server), ...optionsOf(server) }),
    etcd: async (etcd, server) => {
      const { revision, consistency } = optionsOf(server);
      const { kvs } = await etcd.call('Range', {
        key: Buffer.from(randomKey(server)),
        revision: revision && etcdRevision(revision),
        serializable: consistency === 'serializable',
      });
      return kvs[0];
    },
    check: ({ value }) => Buffer.from(value).toString() === VALUE,
  });
}
