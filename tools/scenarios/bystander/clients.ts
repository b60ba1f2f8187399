// The bystanders use the shared clients, except for gRPC, for which they use the library etcd3, as an application
// would.
import { randomUUID } from 'node:crypto';
import { on } from 'node:events';
import type { Duplex } from 'node:stream';

import { endOf } from '@seaworthy/test-support/clients';
import { Etcd3, type IOptions } from 'etcd3';

import type { Api, Client as FullClient, Connect, Lock, Target, Watcher } from '../clients/client.ts';
import { CONNECT as SHARED } from '../clients/connect.ts';

/** The operations that loads and bystanders need. They never release a lock or end a watch. */
export interface Client extends Omit<FullClient, 'grant' | 'lock' | 'watch'> {
  lock(name: string, ttlMs: number): Promise<Omit<Lock, 'release'>>;
  watch(key: string, watcher: Watcher): Promise<unknown>;
}

export const CONNECT: Readonly<Record<Api, Connect<Client>>> = { ...SHARED, grpc: connectEtcd3 };

/**
 * The APIs that multiplex calls on one connection. The other APIs answer the requests of a connection in order, so
 * their clients open a connection for each concurrent call.
 */
export const MULTIPLEXED: readonly Api[] = ['native', 'grpc'];

const ONE_ATTEMPT = { execute: async (call: () => unknown) => await call() };

function connectEtcd3({ host, port }: Target): Client {
  const etcd = new Etcd3({
    hosts: `${host}:${port}`,
    faultHandling: { global: ONE_ATTEMPT, host: () => ONE_ATTEMPT },
    grpcOptions: {
      'grpc.max_receive_message_length': -1,
      'grpc.enable_http_proxy': 0,
      // gRPC channels share a connection if their options are equal. This unique value makes only the channels of one
      // client share a connection.
      'grpc.primary_user_agent': randomUUID(),
    },
  } as unknown as IOptions);
  const streams: { cancel(): void }[] = [];
  const watchers = new Map<string, Watcher>();
  let watchStream: ReturnType<typeof etcd.watchClient.watch> | undefined;

  // The library's own watches and leases reconnect, which would hide a failure.
  const openWatchStream = async (): NonNullable<typeof watchStream> => {
    const stream = await etcd.watchClient.watch();
    const fail = (error: Error): void => watchers.forEach(({ onError }) => onError(error));
    streams.push(stream);
    return stream
      .on('error', fail)
      .on('end', () => fail(new Error('the watch ended')))
      .on('data', ({ events, canceled, cancel_reason }) => {
        if (canceled) fail(new Error(`a watch was cancelled: ${cancel_reason}`));
        for (const { kv } of events) watchers.get(kv.key.toString())?.onValue(kv.value.toString());
      });
  };

  return {
    get: async (key) => (await etcd.get(key).string()) ?? undefined,
    put: async (key, value) => Number((await etcd.put(key).value(value).exec()).header.revision),
    async watch(key, watcher) {
      watchers.set(key, watcher);
      const create_request = { key: Buffer.from(key), start_revision: watcher.since ?? 0 };
      (await (watchStream ??= openWatchStream())).write({ create_request });
    },
    async lock(name, ttlMs) {
      const { ID } = await etcd.leaseClient.leaseGrant({ TTL: ttlMs / 1000 });
      await etcd.put(`${name}/${ID}`).lease(ID).exec();
      const stream = await etcd.leaseClient.leaseKeepAlive();
      const answers = on(stream as unknown as Duplex, 'data');
      streams.push(stream.on('error', () => undefined));
      return {
        renew() {
          stream.write({ ID });
          return answers.next();
        },
        isHeld: () => etcd.get(`${name}/${ID}`).exists(),
      };
    },
    list: async (prefix) => (await etcd.kv.range(prefixRange(prefix))).kvs.length,
    deleteRange: (prefix) => etcd.kv.deleteRange(prefixRange(prefix)),
    compact: (revision) => etcd.kv.compact({ revision, physical: true }),
    defragment: () => etcd.maintenance.defragment(),
    close() {
      for (const stream of streams) stream.cancel();
      etcd.close();
    },
  };
}

function prefixRange(prefix: string): { key: Buffer; range_end: Buffer } {
  return { key: Buffer.from(prefix), range_end: Buffer.from(endOf(prefix)) };
}
