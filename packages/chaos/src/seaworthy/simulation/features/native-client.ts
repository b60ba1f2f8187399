import { createClient, type Client, type RequestJson } from '@seaworthy/client';
import { SeededRandom } from '@seaworthy/core/testing';

import type { Headers, Host } from './host.ts';
import { DATA_PREFIX, type StoreClient } from './store-client.ts';

/** How a client reaches the cluster. */
export interface Access {
  readonly endpoints: readonly string[];
  /** Null without access control. */
  readonly token: string | null;
  /**
   * The user that the token belongs to. Clients of etcd's API log in as this user instead of sending the token. Null
   * without access control.
   */
  readonly user: string | null;
  /** The timeout of one attempt at one server. */
  readonly attemptTimeoutMs: number;
  /** Whether HTTP requests reach only the endpoints, as from outside of the nodes' network. Default false. */
  readonly isOutside?: boolean;
}

export function headersOf({ token }: Access): Headers {
  return token === null ? {} : { authorization: `Bearer ${token}` };
}

/** Creates a library client that uses simulated connections. The client is closed when its host is closed. */
export function connectLibrary(host: Host, access: Access): Client {
  const { endpoints, token, attemptTimeoutMs } = access;
  const headers = headersOf(access);
  const requestJson: RequestJson = (request, signal) =>
    access.isOutside === true && !endpoints.includes(new URL(request.url).origin)
      ? Promise.reject(new Error(`no route to ${request.url}`))
      : host.requestJson(request, headers, signal);
  const client = createClient({
    endpoints,
    token: token ?? undefined,
    attemptTimeoutMs,
    timeoutMs: 5 * attemptTimeoutMs,
    clock: host.clock,
    random: new SeededRandom(host.random.uint32()),
    requestJson,
    fetchJson: async (url, signal) => (await requestJson({ method: 'GET', url }, signal)).body,
  });
  host.onClose(() => void client.close());
  return client;
}

export function nativeClient(name: string, host: Host, access: Access): StoreClient & AsyncDisposable {
  const client = connectLibrary(host, access);
  return {
    name,
    api: 'native',
    [Symbol.asyncDispose]: () => client.close(),
    put: async (key, value) => (await client.put(key, value)).revision,
    get: async (key) => {
      // Unlike `get`, a transaction returns the store's revision even if the key does not exist.
      const { revision, results } = await client.transaction({ then: [{ get: key }] });
      const [item] = results.flatMap((part) => (part.did === 'get' ? part.items : []));
      return { revision, found: item ? { key, value: item.text, revision: item.modRevision } : null };
    },
    watch: async (since, signal, onChange) => {
      for await (const { key, text, modRevision } of client.watch({ prefix: DATA_PREFIX, since, signal }))
        onChange({ key, value: text, revision: modRevision });
    },
    lease: async (ttlMs) => {
      const lease = await client.lease({ ttlMs });
      return { id: lease.id, signal: lease.signal, dispose: () => lease[Symbol.asyncDispose]() };
    },
    lock: async (lockName, ttlMs) => {
      const lock = await client.lock(lockName, { ttlMs });
      const { key, token, signal } = lock;
      return { key, token, signal, dispose: () => lock[Symbol.asyncDispose]() };
    },
  };
}
