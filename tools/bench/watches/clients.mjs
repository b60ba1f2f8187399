import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';

import { fieldsIn, HttpClient, putRequest, watchRequest } from '@seaworthy/test-support/clients';

import { startSeaworthy, startWithEtcdApi } from '../clusters/seaworthy.mjs';
import { GrpcConnection } from '../etcd/grpc-connection.mjs';
import { PREFIX } from './delivery.mjs';
import { EtcdWatchers } from './etcd-watchers.mjs';
import { NativeWatchers } from './native-watchers.mjs';

const PUT = '/etcdserverpb.KV/Put';
const WATCH = '/etcdserverpb.Watch/Watch';
const EVENTS_FIELD = 11;
const RETRY_MS = 10;
const WATCHES_PER_STREAM = 100;

/** The systems whose watches are compared: how each is started, and how a client of it is opened. */
export function watchedSystems(etcd) {
  return [
    { name: 'seaworthy', start: startSeaworthy, open: openSeaworthy },
    { name: "seaworthy, etcd's API", start: startWithEtcdApi, open: openEtcd },
    ...(etcd ? [{ name: 'etcd', label: etcd.label, start: etcd.start, open: openEtcd }] : []),
  ];
}

/** Opens a client for the native protocol. Its puts go through the client library. */
export async function openSeaworthy({ endpoints, leader, target: { checkout } }) {
  const { connect } = await (checkout === undefined
    ? import('@seaworthy/client')
    : import(pathToFileURL(join(checkout, 'packages/client/dist/index.js')).href));
  const kv = await connect({ endpoints, timeoutMs: 30_000 });
  const endpoint = endpoints[await leader()];
  return {
    refused: () => 0,
    put: (key, value) => kv.put(key, value),
    listen: async (onEvent) => {
      const watch = await kv.watch({ prefix: PREFIX }).ready();
      void (async () => {
        for await (const { events } of watch.revisions())
          for (const { key, value } of events) onEvent(key, Buffer.from(value));
      })().catch(() => undefined);
    },
    watch: async (count, onEvents) => {
      const { revision } = await kv.put('elsewhere', 'x');
      return await NativeWatchers.open(endpoint, { prefix: Buffer.from(PREFIX), count, revision, onEvents });
    },
    close: () => kv.close(),
  };
}

/** Opens a client for the HTTP API, which can only listen. */
export function openHttp({ target }) {
  const client = new HttpClient(target.endpoint);
  return {
    listen: async (onEvent) => {
      const input = await client.open('GET', `/v1/watch?prefix=${PREFIX}`);
      createInterface({ input })
        .on('error', () => undefined)
        .on('line', (line) => {
          if (!line.startsWith('data: ')) return;
          for (const { key, value, encoding } of JSON.parse(line.slice('data: '.length)).changes)
            onEvent(key, Buffer.from(value, encoding));
        });
    },
    close: () => client.close(),
  };
}

/** Opens a client for etcd's API. */
export async function openEtcd({ target }) {
  const connection = await GrpcConnection.open(target.host, target.port);
  let refused = 0;
  return {
    refused: () => refused,
    // A put is retried if an overloaded server refuses it.
    put: (key, value) =>
      new Promise((resolve) => {
        const ask = () =>
          connection.call(PUT, putRequest(Buffer.from(key), value), (error) => {
            if (error === null) return resolve();
            refused++;
            setTimeout(ask, RETRY_MS);
          });
        ask();
      }),
    listen: (onEvent) =>
      new Promise((resolve, reject) => {
        const send = connection.stream(WATCH, (error, message) => {
          if (error !== null) return reject(error);
          for (const event of fieldsIn(message, EVENTS_FIELD)) {
            const [pair] = fieldsIn(event, 2);
            onEvent(String(fieldsIn(pair, 1)[0]), Buffer.from(fieldsIn(pair, 5)[0]));
          }
          // The first message confirms that the watch has begun.
          resolve();
        });
        send(watchRequest(Buffer.from(PREFIX)));
      }),
    watch: (count, onEvents) =>
      EtcdWatchers.open(target, {
        prefix: Buffer.from(PREFIX),
        count,
        perStream: WATCHES_PER_STREAM,
        onEvents,
      }),
    close: () => connection.close(),
  };
}
