import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';

import { HttpClient } from '../../../bench/scaling/clients/http.mjs';
import { follow, type Client, type Target } from './client.ts';

/** The fields that are read from responses. The line protocol has the same. */
export interface Answer<Next> {
  readonly value?: string;
  readonly revision: number;
  readonly lease: number;
  readonly items: readonly unknown[];
  readonly next: Next | null;
  readonly changes?: readonly { readonly value: string }[];
}

export function httpClient({ host, port }: Target): Client {
  const http = new HttpClient(`${host}:${port}`);
  const call = (method: string, path: string, body?: object): Promise<Answer<string>> =>
    http.call(method, path, body) as Promise<Answer<string>>;
  const list = async (path: string): Promise<number> => {
    const { items, next } = await call('GET', path);
    return items.length + (next === null ? 0 : await list(next));
  };
  return {
    get: async (key) => (await call('GET', `/v1/kv/${encodeURIComponent(key)}`)).value,
    put: async (key, value) => (await call('PUT', `/v1/kv/${encodeURIComponent(key)}`, { value })).revision,
    watch: (key, since, watcher) =>
      follow(watcher, async () => {
        const input = (await http.open('GET', `/v1/watch?key=${key}&since=${since}`)) as Readable;
        for await (const line of createInterface({ input })) {
          if (!line.startsWith('data:')) continue;
          const { changes = [] } = JSON.parse(line.slice('data:'.length)) as Answer<never>;
          for (const { value } of changes) watcher.onValue(value);
        }
      }),
    async lock(name, ttlMs) {
      const { lease } = await call('POST', '/v1/leases', { ttlMs });
      await call('PUT', `/v1/kv/${encodeURIComponent(name)}%2F${lease}?lease=${lease}`, { value: '' });
      return {
        renew: () => call('POST', `/v1/leases/${lease}/renew`, {}),
        isHeld: async () => (await list(`/v1/kv?prefix=${name}/`)) === 1,
      };
    },
    list: (prefix) => list(`/v1/kv?prefix=${prefix}`),
    deleteRange: (prefix) => call('DELETE', `/v1/kv?prefix=${prefix}`),
    compact: (revision) => call('POST', '/v1/compact', { revision }),
    close: () => http.close(),
  };
}
