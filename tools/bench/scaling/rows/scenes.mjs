// Rows whose cost depends on the shape of the data rather than on the number of keys. Each scene has servers of its own.
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';

import { inParallel } from '@seaworthy/test-support';

import { etcdRevision, prefixRange } from '../clients/etcd.mjs';
import { keyAt, PREFIX, times, VALUE } from '../data.mjs';
import { openWatches } from '../fill.mjs';
import { rows } from './row.mjs';
import { puts } from './writes.mjs';

const BUSY = 'busy';
const LARGE_BYTES = 4096;
/** So many large keys fit into one request. */
const LARGE_AT_ONCE = 100;

export const SCENES = [
  underWatches('ordinary prefix watches', 100, (at) => `/registry/pods/namespace-${at}/`),
  underWatches('watches whose prefixes share 300 bytes', 500, (at) => `${'p'.repeat(300)}/${at}/`),
  { size: 5000, setUp: addVersions, rows: oldVersions() },
  deletion('delete keys of 4 KB', (at) => [PREFIX + String(at).padStart(LARGE_BYTES, '0'), VALUE]),
  deletion('delete keys with values of 4 KB', (at) => [keyAt(at), 'v'.repeat(LARGE_BYTES)]),
];

/** Each watch has a prefix of its own. One kind of put falls between the prefixes, and the other causes one event. */
function underWatches(name, size, prefixAt) {
  const setUp = async (server) => {
    await openWatches(server, server.sizes.items, (at) => prefixRange(prefixAt(at)));
    // The events are read and dropped, so that no watch lags. Closing the client ends the stream with an error.
    drain(server.watchStream.responses).catch(() => undefined);
  };
  const anyPrefix = ({ sizes }) => prefixAt(randomInt(sizes.items));
  return {
    size,
    setUp,
    rows: [
      ...puts(`put between ${name}`, (server) => `${anyPrefix(server).slice(0, -1)}-key`),
      ...puts(`put under ${name}`, (server) => `${anyPrefix(server)}key`),
    ],
  };
}

async function drain(responses) {
  for await (const { canceled, cancel_reason } of responses) assert.ok(!canceled, cancel_reason);
}

async function addVersions(server) {
  server.pastRevision = (await server.native.put(BUSY, VALUE)).revision;
  await inParallel(server.sizes.items - 1, 64, () => server.native.put(BUSY, VALUE));
}

function oldVersions() {
  const optionsOf = ({ pastRevision, sizes }) => ({ revision: pastRevision + randomInt(sizes.items) });
  return rows('get an old version of a busy key', {
    native: (kv, server) => kv.get(BUSY, optionsOf(server)),
    http: (http, server) => http.get(`/v1/kv/${BUSY}`, optionsOf(server)),
    lines: (lines, server) => lines.call('get', { key: BUSY, ...optionsOf(server) }),
    etcd: async (etcd, server) => {
      const revision = etcdRevision(optionsOf(server).revision);
      return (await etcd.call('Range', { key: Buffer.from(BUSY), revision })).kvs[0];
    },
    check: ({ value }) => Buffer.from(value).toString() === VALUE,
  });
}

function deletion(name, entryAt) {
  const before = async ({ native, sizes }) => {
    const entries = times(sizes.items, entryAt);
    for (let at = 0; at < entries.length; at += LARGE_AT_ONCE)
      await native.putMany(entries.slice(at, at + LARGE_AT_ONCE));
    // This also builds the sorted index.
    assert.equal(await native.count({ prefix: PREFIX }), sizes.items);
  };
  return {
    size: 500,
    setUp: () => undefined,
    rows: rows(name, {
      per: 'items',
      before,
      native: (kv) => kv.deleteRange({ prefix: PREFIX }),
      http: (http) => http.delete(`/v1/kv?prefix=${PREFIX}`),
      etcd: (etcd) => etcd.call('DeleteRange', prefixRange(PREFIX)),
      check: ({ deleted }, { sizes }) => deleted === sizes.items,
    }),
  };
}
