import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';

import { prefixRange } from '../../../bench/scaling/clients/etcd.mjs';
import { HttpClient } from '../../../bench/scaling/clients/http.mjs';
import { follow, type Client, type Target } from './client.ts';

interface Answer {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly { readonly value: string }[];
  readonly ID: string;
  /** Of a stream, which reports its errors in the body. */
  readonly result?: { readonly canceled?: boolean; readonly events?: readonly { kv: { value: string } }[] };
}

export function gatewayClient({ host, port }: Target): Client {
  const http = new HttpClient(`${host}:${port}`);
  const call = (path: string, body: object): Promise<Answer> =>
    http.post(`/v3/${path}`, body) as Promise<Answer>;
  const list = async (prefix: string): Promise<number> =>
    (await call('kv/range', range(prefix))).kvs?.length ?? 0;
  return {
    get: async (key) => (await call('kv/range', { key: btoa(key) })).kvs?.map(decode)[0],
    put: async (key, value) =>
      Number((await call('kv/put', { key: btoa(key), value: btoa(value) })).header.revision),
    watch: (key, since, watcher) =>
      follow(watcher, async () => {
        const create_request = { key: btoa(key), start_revision: since };
        const input = (await http.open('POST', '/v3/watch', { create_request })) as Readable;
        for await (const line of createInterface({ input })) {
          const { result } = JSON.parse(line) as Answer;
          assert.ok(result && !result.canceled, line);
          for (const { kv } of result.events ?? []) watcher.onValue(decode(kv));
        }
      }),
    async lock(name, ttlMs) {
      const { ID } = await call('lease/grant', { TTL: ttlMs / 1000 });
      await call('lock/lock', { name: btoa(name), lease: ID });
      return {
        async renew() {
          const answer = await call('lease/keepalive', { ID });
          assert.ok(answer.result, JSON.stringify(answer));
        },
        isHeld: async () => (await list(`${name}/`)) === 1,
      };
    },
    list,
    deleteRange: (prefix) => call('kv/deleterange', range(prefix)),
    compact: (revision) => call('kv/compaction', { revision, physical: true }),
    defragment: () => call('maintenance/defragment', {}),
    close: () => http.close(),
  };
}

function range(prefix: string): object {
  return { key: btoa(prefix), range_end: prefixRange(prefix).range_end.toString('base64') };
}

function decode({ value }: { value: string }): string {
  return Buffer.from(value, 'base64').toString();
}
