import assert from 'node:assert/strict';
import { URLSearchParams } from 'node:url';

import { etcdRevision, prefixRange } from '../clients/etcd.mjs';
import { PREFIX, randomKey, VALUE } from '../data.mjs';
import { rows } from './row.mjs';

const put = (server) => server.native.put(randomKey(server), VALUE);

export const WATCHES = [
  ...watches('watch, receive a put, cancel', { before: () => ({}), meanwhile: put }),
  ...watches('watch, catch up on a put, cancel', {
    before: async (server) => ({ since: (await put(server)).revision }),
  }),
  ...rows('progress of all watches of a stream', {
    per: 'watches',
    etcd: (_, { watchStream }) => ask(watchStream, { progress_request: {} }),
  }),
];

/**
 * Creates rows that watch all keys until the first event. `before` returns further options for the watch, and
 * `meanwhile` runs once the watch is open.
 */
function watches(name, { before, meanwhile }) {
  const optionsOf = async (server) => ({ prefix: PREFIX, ...(await before(server)) });
  return rows(name, {
    native: async (kv, server) => {
      const watch = await kv.watch(await optionsOf(server)).ready();
      await meanwhile?.(server);
      for await (const { type } of watch) if (type === 'put') return true;
      return false;
    },
    http: async (http, server) => {
      const events = await http.open('GET', `/v1/watch?${new URLSearchParams(await optionsOf(server))}`);
      await meanwhile?.(server);
      for await (const chunk of events) if (chunk.includes('"changes"')) return true;
      return false;
    },
    lines: async (lines, server) => {
      const { watch } = await lines.call('watch', await optionsOf(server));
      await meanwhile?.(server);
      assert.equal((await lines.next()).changes.length, 1);
      return (await lines.call('unwatch', { watch })).succeeded;
    },
    etcd: async (_, server) => {
      const { prefix, since } = await optionsOf(server);
      const create_request = { ...prefixRange(prefix), start_revision: since && etcdRevision(since) };
      const { watch_id } = await ask(server.watchStream, { create_request });
      await meanwhile?.(server);
      assert.equal((await server.watchStream.next()).events.length, 1);
      return (await ask(server.watchStream, { cancel_request: { watch_id } })).canceled;
    },
    check: Boolean,
  });
}

function ask(stream, request) {
  stream.send(request);
  return stream.next();
}
