import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { NodeEvent } from '@seaworthy/core';
import type { Address } from '@seaworthy/replica/internal';
import { freePort, until, withDeadline } from '@seaworthy/test-support';

import { startServer, type KvServer } from '../server/kv-server.ts';
import type { KvServerOptions } from '../server/server-options.ts';

/** A secret for the clusters of tests that turn access control on. */
export const SECRET = 'the secret of the nodes';

/** Whole servers in the test's own process, on real sockets and files. For servers as processes, see `process-cluster.ts`. */
export class ServerCluster {
  /** A temporary directory. It holds each server's data in a subdirectory that is named after the server. */
  readonly directory: string;
  /** The servers that are running, by name. */
  readonly servers = new Map<string, KvServer>();
  readonly events: { node: string; event: NodeEvent }[] = [];
  #members = new Map<string, Address>();

  private constructor(directory: string) {
    this.directory = directory;
  }

  static async create(): Promise<ServerCluster> {
    return new ServerCluster(await mkdtemp(join(tmpdir(), 'seaworthy-cluster-')));
  }

  /**
   * Assigns a peer address to each name, and makes these names the member list for all servers that start from now on.
   * Returns the list in the format of `--cluster`.
   */
  async setMembers(...names: readonly string[]): Promise<string> {
    this.#members = new Map();
    for (const name of names) this.#members.set(name, { host: '127.0.0.1', port: await freePort() });
    return [...this.#members].map(([name, { host, port }]) => `${name}=${host}:${port}`).join();
  }

  /** Starts or restarts a server. A server that is not in the member list forms a cluster of its own. */
  async start(name: string, options: Partial<KvServerOptions> = {}): Promise<KvServer> {
    const listenPeers = this.#members.get(name);
    const server = await startServer({
      nodeId: name,
      dataDirectory: join(this.directory, name),
      heartbeatMs: 20,
      electionTimeoutMs: 150,
      onEvent: (event) => this.events.push({ node: name, event }),
      ...(listenPeers === undefined ? {} : { members: this.#members, listenPeers }),
      ...options,
    });
    this.servers.set(name, server);
    return server;
  }

  /** Starts a new cluster of the members n1, n2 and n3, and waits until each is ready. */
  async startThree(options: Partial<KvServerOptions> = {}): Promise<KvServer[]> {
    await this.setMembers('n1', 'n2', 'n3');
    const servers = await Promise.all([...this.#members.keys()].map((name) => this.start(name, options)));
    await withDeadline('all servers to be ready', Promise.all(servers.map((server) => server.ready())));
    return servers;
  }

  /** Stops servers one after another; their data stays. */
  async stop(...names: readonly string[]): Promise<void> {
    for (const name of names) {
      await this.servers.get(name)?.stop();
      this.servers.delete(name);
    }
  }

  leader(): Promise<KvServer> {
    return until('a leader', () =>
      [...this.servers.values()].find((server) => server.status()?.role === 'leader'),
    );
  }

  /** Waits until the logs of all running servers end at the same index. */
  async untilSameLog(): Promise<void> {
    const lastIndexes = (): unknown[] => [...this.servers.values()].map((server) => server.status()?.last);
    await until('the same last index on all servers', lastIndexes, {
      accept: (all) => new Set(all).size === 1,
    });
  }

  /** Stops all servers and removes their data. */
  async close(): Promise<void> {
    await Promise.all([...this.servers.keys()].map((name) => this.stop(name)));
    await rm(this.directory, { recursive: true });
  }
}

/** Starts a cluster of one server and waits until it is ready. `end` stops it and removes its data. */
export async function startAlone(
  options: Partial<KvServerOptions> = {},
): Promise<KvServer & { readonly end: () => Promise<void> }> {
  const cluster = await ServerCluster.create();
  const server = await cluster.start('n1', options);
  await server.ready();
  return Object.assign(server, { end: () => cluster.close() });
}
