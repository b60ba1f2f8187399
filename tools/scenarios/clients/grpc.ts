// This client uses no gRPC library, because the leak test would count the library's memory as part of the client's
// process.
import { once } from 'node:events';

import {
  bytesField,
  endOf,
  fieldsIn,
  GrpcClient,
  numberField,
  numberIn,
  textField,
} from '@seaworthy/test-support/clients';

import type { Connect, Lease, Watcher } from './client.ts';

/** Fields of a watch response. */
const [WATCH_ID, CREATED, EVENTS] = [2, 3, 11];

const firstIn = (message: Buffer, field: number): Buffer => fieldsIn(message, field)[0] ?? Buffer.alloc(0);
const range = (prefix: string): Buffer[] => [textField(1, prefix), textField(2, endOf(prefix))];
const valueOf = (entry: Buffer): string => firstIn(entry, 5).toString();

export const connectGrpc: Connect = async ({ host, port }, login) => {
  const grpc = new GrpcClient(`${host}:${port}`);
  const call = (method: string, ...fields: Buffer[]) => grpc.call(`etcdserverpb.${method}`, ...fields);
  const put = async (key: string, value: string, ...more: Buffer[]): Promise<number> =>
    Number(numberIn(firstIn(await call('KV/Put', textField(1, key), textField(2, value), ...more), 1), 3));
  const read = async (...fields: Buffer[]): Promise<Buffer[]> =>
    fieldsIn(await call('KV/Range', ...fields), 2);
  if (login !== undefined) {
    const answer = await call('Auth/Authenticate', textField(1, login.user), textField(2, login.password));
    grpc.token = firstIn(answer, 2).toString();
  }

  // As with etcd's clients, all watches share a stream, and so do all renewals.
  const watches = grpc.stream('etcdserverpb.Watch/Watch');
  const renewals = grpc.stream('etcdserverpb.Lease/LeaseKeepAlive').resume();
  const watchers = new Map<bigint | undefined, Watcher>();
  let lastWatch = 0n;
  watches
    .on('error', (error) => watchers.forEach(({ onError }) => onError(error)))
    .on('data', (response: Buffer) => {
      if (numberIn(response, CREATED) !== undefined) watches.emit('created');
      for (const event of fieldsIn(response, EVENTS))
        watchers.get(numberIn(response, WATCH_ID))?.onValue(valueOf(firstIn(event, 2)));
    });

  const grant = async (ttlMs: number): Promise<Lease> => {
    const id = numberIn(await call('Lease/LeaseGrant', numberField(1, ttlMs / 1000)), 2) ?? 0n;
    const renew = (): Promise<unknown> => {
      renewals.send(numberField(1, id));
      return once(renewals, 'data');
    };
    return {
      put: (key, value) => put(key, value, numberField(3, id)),
      renew,
      revoke: () => call('Lease/LeaseRevoke', numberField(1, id)),
      async lock(name) {
        const key = firstIn(await grpc.call('v3lockpb.Lock/Lock', textField(1, name), numberField(2, id)), 2);
        const isHeld = async () => (await read(bytesField(1, key))).length === 1;
        return { renew, isHeld, release: () => grpc.call('v3lockpb.Lock/Unlock', bytesField(1, key)) };
      },
    };
  };
  return {
    get: async (key) => (await read(textField(1, key))).map(valueOf)[0],
    put,
    list: async (prefix) => (await read(...range(prefix))).length,
    async watch(key, watcher) {
      const id = ++lastWatch;
      watchers.set(id, watcher);
      const request = [textField(1, key), numberField(3, watcher.since ?? 0), numberField(7, id)];
      watches.send(bytesField(1, Buffer.concat(request)));
      await once(watches, 'created');
      return () => {
        watchers.delete(id);
        watches.send(bytesField(2, numberField(1, id)));
      };
    },
    grant,
    lock: async (name, ttlMs) => (await grant(ttlMs)).lock(name),
    deleteRange: (prefix) => call('KV/DeleteRange', ...range(prefix)),
    compact: (revision) => call('KV/Compact', numberField(1, revision), numberField(2, 1)),
    close: () => grpc.close(),
  };
};
