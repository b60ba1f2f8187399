import { mkdir } from 'node:fs/promises';

import { connect as connectNative } from '@seaworthy/client';
import { HttpClient, LineClient } from '@seaworthy/test-support/clients';
import { secretFlags, startServers } from '@seaworthy/test-support/servers';

import { EtcdClient } from './clients/etcd.mjs';
import { ProbeClient } from './clients/probe.mjs';

const TIMEOUT_MS = 120_000;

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
    return clients;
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
