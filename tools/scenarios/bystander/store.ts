import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { inBatches, until } from '@seaworthy/test-support';
import { GrpcClient, putAllRequest } from '@seaworthy/test-support/clients';
import { startEtcd, startServers } from '@seaworthy/test-support/servers';

import type { Load, Puts } from './loads.ts';

export interface StoreOptions {
  readonly directory: string;
  readonly checkout: string;
  /** The program to run in place of Seaworthy. */
  readonly etcd?: string;
}

/** The ports are the leader's. */
export interface Store {
  readonly port: number;
  readonly linePort: number;
  stop(): Promise<void>;
}

/** Starts a new cluster that holds the data of `load`. */
export async function startStore(
  { nodes = 1, flags = [], data }: Load,
  options: StoreOptions,
): Promise<Store> {
  const directory = await mkdtemp(join(options.directory, 'run-'));
  const cluster =
    options.etcd === undefined
      ? await startServers(directory, { nodes, flags, lines: true, checkout: options.checkout })
      : { ...(await startEtcd(directory, { nodes, program: options.etcd })), linePorts: [] };
  for (const puts of data) await fill(String(cluster.endpoints[await cluster.leader()]), puts);
  const leader = await cluster.leader();
  return {
    port: Number(cluster.endpoints[leader]?.split(':')[1]),
    linePort: Number(cluster.linePorts[leader]),
    async stop() {
      await cluster.stop('SIGKILL');
      await rm(directory, { recursive: true });
    },
  };
}

async function fill(endpoint: string, [count, put]: Puts): Promise<void> {
  const client = new GrpcClient(endpoint);
  await inBatches({ to: count, size: 100, width: 4 }, (indexes) => {
    const request = putAllRequest(
      indexes.map(put).map(([key, bytes]) => [key, Buffer.from(randomBytes(bytes / 2).toString('hex'))]),
    );
    return until('the store to take the data', () => client.call('etcdserverpb.KV/Txn', request), {
      retryOnError: true,
    });
  });
  client.close();
}
