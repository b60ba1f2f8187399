import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

import type * as Library from '@seaworthy/client';

import type { Connect } from './client.ts';

/** A watch that reconnected on a busy machine could find its revision compacted. */
const TIMEOUT_MS = 30_000;

export const connectNative: Connect = async ({ port, checkout }, login) => {
  const library = pathToFileURL(join(checkout, 'packages/client/dist/index.js'));
  const { connect } = (await import(library.href)) as typeof Library;
  const kv = await connect({
    endpoints: `127.0.0.1:${port}`,
    timeoutMs: TIMEOUT_MS,
    attemptTimeoutMs: TIMEOUT_MS,
    ...login,
  });
  return {
    get: (key) => kv.get(key),
    put: (key, value) => kv.put(key, value),
    async list(prefix) {
      for await (const _ of kv.list({ prefix }));
    },
    async watch(key, onChange) {
      const ended = new AbortController();
      const watch = await kv.watch({ key, signal: ended.signal }).ready();
      const follow = async (): Promise<void> => {
        for await (const _ of watch) onChange();
      };
      // The load notices a watch that fails, since it waits for its changes.
      follow().catch(() => undefined);
      return () => ended.abort();
    },
    async grant(ttlSeconds) {
      const lease = await kv.lease({ ttlMs: ttlSeconds * 1_000 });
      return {
        put: (key, value) => kv.put(key, value, { lease: lease.id }),
        // The library renews by itself.
        renew: () => Promise.resolve(),
        revoke: () => lease.release(),
        async lock(name) {
          const lock = await kv.lock(name, { timeoutMs: TIMEOUT_MS });
          return () => lock.release();
        },
      };
    },
    close: () => kv.close(),
  };
};
