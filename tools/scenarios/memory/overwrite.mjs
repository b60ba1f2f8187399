import { randomBytes, randomInt } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

import { createClient } from '@seaworthy/client';
import { MIB, sum } from '@seaworthy/test-support';

import { NODES } from '../container-cluster.mjs';
import { EtcdClient } from './etcd-client.mjs';
import { keyOf } from './fill.mjs';

/** The maximum number of puts and of bytes that a client has in flight. */
const IN_FLIGHT = { native: { puts: 4096, bytes: 32 * MIB }, grpc: { puts: 128, bytes: 16 * MIB } };
const PAUSE_AFTER_ERROR_MS = 50;

/**
 * Overwrites random keys, through the native client and through gRPC on each node. Returns a function that stops the
 * writes and returns the totals.
 */
export function startOverwriting(cluster, keys, valueBytes) {
  const value = randomBytes(valueBytes);
  const endpoints = NODES.map((node) => cluster.endpointOf(node));
  const clients = {
    native: [createClient({ endpoints, timeoutMs: 90_000 })],
    grpc: endpoints.map((endpoint) => new EtcdClient(endpoint)),
  };
  const bytes = { native: 0, grpc: 0 };
  const errors = {};
  let isOver = false;

  const write = async (api, client) => {
    while (!isOver) {
      try {
        await client.put(keyOf(randomInt(keys)), value);
        bytes[api] += valueBytes;
      } catch (error) {
        if (isOver) return;
        const kind = `${api} ${error.code || error.message}`;
        errors[kind] = (errors[kind] ?? 0) + 1;
        await pause(PAUSE_AFTER_ERROR_MS);
      }
    }
  };
  for (const [api, most] of Object.entries(IN_FLIGHT))
    for (const client of clients[api])
      for (let open = 0; open < Math.min(most.puts, most.bytes / valueBytes); open++) void write(api, client);

  return async () => {
    isOver = true;
    await Promise.all([...clients.grpc, ...clients.native].map((client) => client.close()));
    return { bytes, errors, retries: sum(clients.grpc.map(({ retries }) => retries)) };
  };
}
