import { connect as connectNative } from '@seaworthy/client';
import { freePorts } from '@seaworthy/test-support';

import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { EtcdClient } from './clients/etcd.mjs';
import { HttpClient } from './clients/http.mjs';
import { LineClient } from './clients/lines.mjs';
import { ProbeClient } from './clients/probe.mjs';

const TIMEOUT_MS = 120_000;

/** A single node with a client for each API. The stages add what their rows need, such as `lease`. */
export async function startServer(directory, sizes, moreFlags = []) {
  const [linePort] = await freePorts(1);
  // A sync costs the same at each size, and would hide what does not.
  const flags = ['--listen-lines', `127.0.0.1:${linePort}`, '--sync', 'none', ...moreFlags];
  const probe = new ProbeClient();
  const cluster = await startSeaworthy(directory, { nodes: 1, flags, nodeFlags: probe.nodeFlags });
  const [endpoint] = cluster.endpoints;
  const opened = [];
  const connect = async (token) => {
    const clients = {
      native: await connectNative({ endpoints: endpoint, token, timeoutMs: TIMEOUT_MS }),
      http: new HttpClient(endpoint, token),
      lines: new LineClient(linePort, token),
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
