import { LineClient } from '@seaworthy/test-support/clients';

import type { Connect, Lease, Watcher } from './client.ts';
import type { Answer } from './http.ts';

export const connectLines: Connect = ({ linePort, pipelines = false }, login) => {
  const opened: LineClient[] = [];
  const idle: LineClient[] = [];
  /** The watchers of each connection, by their keys. */
  const watching = new Map<LineClient, Map<string, Watcher>>();
  const open = (): LineClient => {
    if (!pipelines || opened.length === 0) opened.push(new LineClient(linePort, login));
    return opened.at(-1) as LineClient;
  };
  const call = (op: string, fields: object): Promise<Answer<object>> => {
    const connection = idle.shift() ?? open();
    return connection.call<Answer<object>>(op, fields).finally(() => pipelines || idle.push(connection));
  };
  const list = async (request: object): Promise<number> => {
    const { items, next } = await call('list', request);
    return items.length + (next === null ? 0 : await list(next));
  };
  const grant = async (ttlMs: number): Promise<Lease> => {
    const { lease } = await call('grant', { ttlMs });
    const put = (key: string, value: string) => call('put', { key, value, lease });
    const renew = () => call('renew', { lease });
    return {
      put,
      renew,
      revoke: () => call('revoke', { lease }),
      async lock(name) {
        const key = `${name}-${lease}`;
        await put(key, '');
        const isHeld = async () => (await list({ prefix: key })) === 1;
        return { renew, isHeld, release: () => call('delete', { key }) };
      },
    };
  };
  return {
    get: async (key) => (await call('get', { key })).value,
    put: async (key, value) => (await call('put', { key, value })).revision,
    list: (prefix) => list({ prefix }),
    async watch(key, watcher) {
      const connection = open();
      const begun = connection.call<Answer<never>>('watch', { key, since: watcher.since });
      if (!watching.has(connection)) watching.set(connection, dispatchChanges(connection));
      watching.get(connection)?.set(key, watcher);
      const { watch } = await begun;
      return () => {
        watching.get(connection)?.delete(key);
        return connection.call('unwatch', { watch });
      };
    },
    grant,
    lock: async (name, ttlMs) => (await grant(ttlMs)).lock(name),
    deleteRange: (prefix) => call('txn', { then: [{ delete: { prefix } }] }),
    compact: (revision) => call('compact', { revision }),
    close: () => opened.forEach((connection) => connection.close()),
  };
};

/**
 * Reads a connection's changes until the connection ends. Each change is passed to the watcher that is registered for
 * its key in the returned map.
 */
function dispatchChanges(connection: LineClient): Map<string, Watcher> {
  const watchers = new Map<string, Watcher>();
  const read = async (): Promise<never> => {
    for (;;)
      for (const { key, value } of (await connection.next<Answer<never>>()).changes ?? [])
        watchers.get(key)?.onValue(value);
  };
  read().catch((error: unknown) => watchers.forEach(({ onError }) => onError(error)));
  return watchers;
}
