import { mkdir } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';

import { connect as connectNative } from '@seaworthy/client';
import { HttpClient, LineClient } from '@seaworthy/test-support/clients';
import { secretFlags, startServers } from '@seaworthy/test-support/servers';

import { EtcdClient } from './clients/etcd.mjs';
import { GrpcStore } from './clients/grpc-store.mjs';
import { ProbeClient } from './clients/probe.mjs';

const TIMEOUT_MS = 120_000;
/** etcd runs without syncs too, and accepts the same transactions and amounts of data. */
const ETCD_FLAGS = ['--unsafe-no-fsync', '--max-txn-ops', '1000', '--quota-backend-bytes', String(2 ** 33)];
/** etcd commits changes to its database every 100 ms. */
const ETCD_COMMIT_MS = 250;

/** A single node with a client for each API. The stages add what their rows need, such as `lease`. */
export async function startServer(directory, sizes, moreFlags = []) {
  await mkdir(directory, { recursive: true });
  // Disable syncs. They cost the same at every size, and would hide the costs that grow.
  const flags = ['--sync', 'none', ...secretFlags(directory), ...moreFlags];
  const probe = new ProbeClient();
  const cluster = await startServers(directory, { nodes: 1, lines: true, flags, nodeFlags: probe.nodeFlags });
  const [[endpoint], [linePort]] = [cluster.endpoints, cluster.linePorts];
  const opened = [];
  const connect = async (token) => {
    const clients = {
      native: await connectNative({ endpoints: endpoint, token, timeoutMs: TIMEOUT_MS }),
      http: new HttpClient(endpoint, token && { authorization: `Bearer ${token}` }),
      lines: new LineClient(linePort, token && { token }),
      etcd: new EtcdClient(endpoint, token),
    };
    opened.push(...Object.values(clients));
    return { ...clients, grpcStore: new GrpcStore(clients.etcd) };
  };
  const stop = async () => {
    await Promise.all(opened.map((client) => client.close()));
    await cluster.stop();
  };
  return {
    sizes,
    directory,
    pid: cluster.processes[0].pid,
    probe,
    connect,
    stop,
    ...(await connect()),
  };
}

/** A single node of etcd, in the shape of {@link startServer}. Its `native` client also uses etcd's API. */
export async function startEtcdServer({ start }, directory, sizes) {
  await mkdir(directory, { recursive: true });
  const cluster = await start(directory, { nodes: 1, flags: ETCD_FLAGS });
  const opened = [];
  const connect = (token) => {
    const etcd = new EtcdClient(cluster.endpoints[0], token);
    opened.push(etcd);
    const grpcStore = new GrpcStore(etcd);
    return { etcd, grpcStore, native: grpcStore };
  };
  const stop = async () => {
    for (const client of opened) client.close();
    await cluster.stop();
  };
  const untilIdle = () => sleep(ETCD_COMMIT_MS);
  // etcd has no event loop that could be held.
  const probe = { untilIdle, longestHoldMs: (work) => work().then(untilIdle) };
  return { isEtcd: true, sizes, pid: cluster.processes[0].pid, probe, connect, stop, ...connect() };
}
