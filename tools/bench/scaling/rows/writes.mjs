import { prefixRange } from '../clients/etcd.mjs';
import { newKey, PREFIX, randomKey, times, VALUE } from '../data.mjs';
import { rows } from './row.mjs';

const RANGE_KEYS = 10;
const COMPARE_VALUE = 3;
const SWAP = { expected: VALUE, value: VALUE };
const value = Buffer.from(VALUE);
const succeeded = (result) => result.succeeded;

export const PUTS = puts('put', randomKey);

export const WRITES = [
  ...PUTS,
  ...rows('append', {
    native: (kv) => kv.append('log-native', 'x'),
    http: (http) => http.post('/v1/kv/log-http/append', { value: 'x' }),
    lines: (lines) => lines.call('append', { key: 'log-lines', value: 'x' }),
  }),
  ...rows('increment', {
    native: (kv) => kv.increment('counter'),
    http: (http) => http.post('/v1/kv/counter/increment'),
    lines: (lines) => lines.call('incr', { key: 'counter' }),
  }),
  ...rows('compare-and-set', {
    native: (kv, server) => kv.cas(randomKey(server), VALUE, VALUE),
    http: (http, server) => http.post(`/v1/kv/${randomKey(server)}/cas`, SWAP),
    lines: (lines, server) => lines.call('cas', { key: randomKey(server), ...SWAP }),
    etcd: (etcd, server) => {
      const { compare, success } = txnRequest(Buffer.from(randomKey(server)));
      return etcd.call('Txn', { compare, success: success.slice(0, 1) });
    },
    check: succeeded,
  }),
  ...rows('transaction', {
    native: (kv, server) => kv.transaction(plan(randomKey(server))),
    http: (http, server) => http.post('/v1/txn', plan(randomKey(server))),
    lines: (lines, server) => lines.call('txn', plan(randomKey(server))),
    etcd: (etcd, server) => etcd.call('Txn', txnRequest(Buffer.from(randomKey(server)))),
    check: succeeded,
  }),
  ...rows('transaction with a page', {
    native: (kv, server) =>
      kv.transaction(plan(randomKey(server), { get: { prefix: PREFIX }, limit: RANGE_KEYS })),
    etcd: (etcd, server) =>
      etcd.call(
        'Txn',
        txnRequest(Buffer.from(randomKey(server)), { ...prefixRange(PREFIX), limit: RANGE_KEYS }),
      ),
    check: succeeded,
  }),
  ...rows('optimistic transaction', {
    native: (kv, server) =>
      kv.transaction(async (tx) => tx.put(randomKey(server), (await tx.get(randomKey(server))).text)),
  }),
  ...rows('create and delete a key', {
    native: async (kv, server) => kv.delete(await createKey(server)),
    http: async (http, server) => http.delete(`/v1/kv/${await createKey(server)}`),
    lines: async (lines, server) => lines.call('delete', { key: await createKey(server) }),
    etcd: async (etcd, server) => etcd.call('DeleteRange', { key: Buffer.from(await createKey(server)) }),
    check: (result) => result.deleted ?? result.existed ?? result.succeeded,
  }),
  ...rows('create and delete a range', {
    native: async (kv, server) => kv.deleteRange({ prefix: await createRange(server) }),
    http: async (http, server) => http.delete(`/v1/kv?prefix=${await createRange(server)}`),
    etcd: async (etcd, server) => etcd.call('DeleteRange', prefixRange(await createRange(server))),
    check: ({ deleted }) => deleted === RANGE_KEYS,
  }),
  ...rows('open and close a session', {
    http: async (http) => http.delete(`/v1/sessions/${(await http.post('/v1/sessions')).session}`),
  }),
];

export function puts(name, keyOf) {
  return rows(name, {
    native: (kv, server) => kv.put(keyOf(server), VALUE),
    http: (http, server) => http.call('PUT', `/v1/kv/${encodeURIComponent(keyOf(server))}`, { value: VALUE }),
    lines: (lines, server) => lines.call('put', { key: keyOf(server), value: VALUE }),
    etcd: (etcd, server) => etcd.call('Put', { key: Buffer.from(keyOf(server)), value }),
  });
}

function plan(key, read = { get: key }) {
  return { if: [{ of: key, value: VALUE }], then: [{ put: key, value: VALUE }, read] };
}

function txnRequest(key, read = { key }) {
  return {
    compare: [{ key, target: COMPARE_VALUE, value }],
    success: [{ request_put: { key, value } }, { request_range: read }],
  };
}

async function createKey(server) {
  const key = newKey(server);
  await server.native.put(key, VALUE);
  return key;
}

async function createRange(server) {
  const prefix = newKey(server);
  await server.native.putMany(times(RANGE_KEYS, (at) => [prefix + at, VALUE]));
  return prefix;
}
