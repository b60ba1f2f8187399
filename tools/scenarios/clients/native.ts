import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

import type * as Library from '@seaworthy/client';

import type { Connect, Lock } from './client.ts';

/** The library renews leases automatically. */
const renew = (): Promise<void> => Promise.resolve();

export const connectNative: Connect = async ({ host, port, checkout, library, listsRaw }, login) => {
  const module = pathToFileURL(join(checkout, 'packages/client/dist/index.js'));
  const { connect, createClient } = (await import(module.href)) as typeof Library;
  const options = { endpoints: `${host}:${port}`, ...library };
  const kv = login === undefined ? createClient(options) : await connect({ ...options, ...login });
  const lock = async (name: string, how: Library.LockOptions): Promise<Lock> => {
    const held = await kv.lock(name, how);
    const isHeld = async () => !held.signal.aborted && (await kv.get(held.key)) !== null;
    return { renew, isHeld, release: () => held.release() };
  };
  return {
    get: async (key) => (await kv.get(key))?.text,
    put: async (key, value) => (await kv.put(key, value)).revision,
    async list(prefix) {
      let count = 0;
      for await (const _ of listsRaw ? kv.list({ prefix, raw: true }) : kv.list({ prefix })) count++;
      return count;
    },
    async watch(key, { since, onValue, onError }) {
      const ended = new AbortController();
      const watch = kv.watch({ key, since, signal: ended.signal });
      // A watch from a given revision cannot miss a change, so there is no need to wait until it has begun.
      if (since === undefined) await watch.ready();
      const read = async (): Promise<never> => {
        for await (const { text } of watch) onValue(text);
        throw new Error('the watch ended');
      };
      read().catch(onError);
      return () => ended.abort();
    },
    async grant(ttlMs) {
      const lease = await kv.lease({ ttlMs });
      return {
        put: (key, value) => kv.put(key, value, { lease: lease.id }),
        renew,
        revoke: () => lease.release(),
        // A lock of the library has a lease of its own.
        lock: (name) => lock(name, { timeoutMs: library.timeoutMs }),
      };
    },
    lock: (name, ttlMs) => lock(name, { ttlMs }),
    deleteRange: (prefix) => kv.deleteRange({ prefix }),
    compact: (revision) => kv.compact(revision),
    close: () => kv.close(),
  };
};
