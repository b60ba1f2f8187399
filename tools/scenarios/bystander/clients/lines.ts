import { LineClient } from '../../../bench/scaling/clients/lines.mjs';
import { follow, type Client, type Target } from './client.ts';
import type { Answer } from './http.ts';

export function linesClient({ linePort }: Target): Client {
  const opened: LineClient[] = [];
  const idle: LineClient[] = [];
  const open = (): LineClient => {
    const connection = new LineClient(linePort);
    opened.push(connection);
    return connection;
  };
  const call = async (op: string, fields: object): Promise<Answer<object>> => {
    const connection = idle.shift() ?? open();
    return (await connection.call(op, fields).finally(() => idle.push(connection))) as Answer<object>;
  };
  const list = async (request: object): Promise<number> => {
    const { items, next } = await call('list', request);
    return items.length + (next === null ? 0 : await list(next));
  };
  return {
    get: async (key) => (await call('get', { key })).value,
    put: async (key, value) => (await call('put', { key, value })).revision,
    watch: (key, since, watcher) =>
      follow(watcher, async () => {
        const connection = open();
        await connection.call('watch', { key, since });
        for (;;) {
          const { changes = [] } = (await connection.next()) as Answer<never>;
          for (const { value } of changes) watcher.onValue(value);
        }
      }),
    async lock(name, ttlMs) {
      const { lease } = await call('grant', { ttlMs });
      await call('put', { key: `${name}/${lease}`, value: '', lease });
      return {
        renew: () => call('renew', { lease }),
        isHeld: async () => (await list({ prefix: `${name}/` })) === 1,
      };
    },
    list: (prefix) => list({ prefix }),
    deleteRange: (prefix) => call('txn', { then: [{ delete: { prefix } }] }),
    compact: (revision) => call('compact', { revision }),
    close: () => opened.forEach((connection) => connection.close()),
  };
}
