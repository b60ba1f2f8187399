import { etcdRevision, prefixRange } from '../clients/etcd.mjs';
import { middleKey, PREFIX } from '../data.mjs';
import { rows } from './row.mjs';

const LIMIT = 500;
const DESCEND = 2;
const END = prefixRange(PREFIX).range_end.toString();

export const PAGES = [
  ...pages('first page', () => ({})),
  ...pages('later page', (server) => ({ from: middleKey(server) })),
  ...pages('descending page', () => ({ reverse: true })),
  ...pages('page of keys only', () => ({ keysOnly: true })),
  ...pages('later page at a past revision', (server) => ({
    from: middleKey(server),
    revision: server.pastRevision,
  })),
  ...rows('streamed page', { etcd: (etcd) => etcd.call('RangeStream', rangeRequest({ limit: LIMIT })) }),
  // These costs are not divided by the number of keys, because an index can count keys without visiting them.
  ...counts('count', () => ({})),
  ...counts('count at a past revision', ({ pastRevision }) => ({ revision: pastRevision })),
];

function pages(name, optionsOf) {
  const query = (server) => ({ from: PREFIX, to: END, limit: LIMIT, ...optionsOf(server) });
  return rows(name, {
    native: async (kv, server) => {
      const items = [];
      for await (const item of kv.list({ ...query(server), raw: true })) items.push(item);
      return items;
    },
    http: async (http, server) => (await http.get('/v1/kv', query(server))).items,
    lines: async (lines, server) => (await lines.call('list', query(server))).items,
    etcd: async (etcd, server) => (await etcd.call('Range', rangeRequest(query(server)))).kvs,
    check: (items) => items.length === LIMIT,
  });
}

function counts(name, optionsOf) {
  const query = (server) => ({ prefix: PREFIX, ...optionsOf(server) });
  return rows(name, {
    native: async (kv, server) => ({ count: await kv.count(query(server)) }),
    http: (http, server) => http.get('/v1/kv', { ...query(server), count: true }),
    lines: (lines, server) => lines.call('count', query(server)),
    etcd: (etcd, server) => etcd.call('Range', { ...rangeRequest(query(server)), count_only: true }),
    // A count adds up one cached number for each block of about 400 keys. With 2 million keys, that takes about as long
    // as the rest of the request. A count that visited each key would have a ratio near 100.
    maxRatio: 5,
    check: ({ count }, { sizes }) => count >= sizes.keys,
  });
}

function rangeRequest({ from = PREFIX, limit, reverse, keysOnly, revision }) {
  return {
    ...prefixRange(PREFIX),
    key: Buffer.from(from),
    limit,
    sort_order: reverse && DESCEND,
    keys_only: keysOnly,
    revision: revision && etcdRevision(revision),
  };
}
