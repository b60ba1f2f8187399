import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

import type * as Library from '@seaworthy/client';

import { follow, type Client, type Target } from './client.ts';

export async function nativeClient({ host, port, checkout, timeoutMs }: Target): Promise<Client> {
  const library = pathToFileURL(join(checkout, 'packages/client/dist/index.js'));
  const { createClient } = (await import(library.href)) as typeof Library;
  const kv = createClient({ endpoints: `${host}:${port}`, discover: false, timeoutMs });
  return {
    get: async (key) => (await kv.get(key))?.text,
    put: async (key, value) => (await kv.put(key, value)).revision,
    watch: (key, since, watcher) =>
      follow(watcher, async () => {
        for await (const { text } of kv.watch({ key, since })) watcher.onValue(text);
      }),
    async lock(name, ttlMs) {
      const { key, signal } = await kv.lock(name, { ttlMs });
      return {
        renew: () => Promise.resolve(),
        isHeld: async () => !signal.aborted && (await kv.get(key)) !== null,
      };
    },
    async list(prefix) {
      const items = kv.list({ prefix, raw: true })[Symbol.asyncIterator]();
      let count = 0;
      while (!(await items.next()).done) count++;
      return count;
    },
    deleteRange: (prefix) => kv.deleteRange({ prefix }),
    compact: (revision) => kv.compact(revision),
    close: () => kv.close(),
  };
}
