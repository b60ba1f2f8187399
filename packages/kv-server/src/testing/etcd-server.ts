import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { startServer, type KvServer } from '../server/kv-server.ts';
import type { KvServerOptions } from '../server/server-options.ts';

const ANY = { host: '127.0.0.1', port: 0 } as const;

/** A node that stands alone, on a port of this machine. */
export async function startAlone(
  options: Partial<KvServerOptions> = {},
): Promise<KvServer & { readonly end: () => Promise<void> }> {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-etcd-'));
  const server = await startServer({
    nodeId: 'n1',
    dataDirectory: directory,
    listenClients: ANY,
    listenPeers: ANY,
    heartbeatMs: 20,
    electionTimeoutMs: 150,
    ...options,
  });
  await server.ready();
  const end = async (): Promise<void> => {
    await server.stop();
    await rm(directory, { recursive: true });
  };
  return Object.assign(server, { end });
}
