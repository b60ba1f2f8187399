import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { MIB, until, withDeadline } from '@seaworthy/test-support';
import { secretFlags, startServers } from '@seaworthy/test-support/servers';

import { httpTo, type Target } from '../clients/client.ts';
import { connectGrpc } from '../clients/grpc.ts';
import { PROBED, ProbedProcess } from './probed-process.ts';
import { ROOT, VISITOR } from './users.ts';
import { LONG_KEY } from './worker.ts';

/**
 * Everything that may grow up to a limit gets a low limit, so that the limit is reached during the first part of the
 * load.
 */
const FLAGS = {
  '--max-log-memory-bytes': MIB,
  '--snapshot-every-entries': 5_000,
  '--history-bytes': 16 * MIB,
  // A garbage collection or a busy machine must not cause an election.
  '--election-timeout-ms': 2_000,
  '--log-level': 'error',
};
/** The capacity of a node's cache of watch pages. */
export const WATCH_CACHE_BYTES = 8 * MIB;
/** An upper bound on the memory of the load's few keys, once a node has freed their history in the background. */
const MAX_STORE_BYTES = 2 * MIB;
const LARGE_BYTES = MIB / 8;
/**
 * The timeout of the client library. It is long, because a watch that reconnected on a busy machine could find its
 * revision compacted.
 */
const TIMEOUT_MS = 30_000;

/** Three servers with access control, and the steps that bring them into the same state after any load. */
export class Cluster {
  readonly nodes: readonly ProbedProcess[];
  readonly targets: readonly Target[];

  private constructor(nodes: readonly ProbedProcess[], targets: readonly Target[]) {
    this.nodes = nodes;
    this.targets = targets;
  }

  static async start(node: string, checkout: string, directory: string): Promise<Cluster> {
    const passwordFile = join(directory, 'password');
    writeFileSync(passwordFile, ROOT.password);
    const { processes, endpoints, linePorts } = await startServers(directory, {
      ...PROBED,
      node,
      checkout,
      lines: true,
      flags: [
        ...Object.entries(FLAGS).flat().map(String),
        ...secretFlags(directory),
        '--root-password-file',
        passwordFile,
      ],
      waitFor: 'readiness',
    });
    const cluster = new Cluster(
      processes.map((child, at) => new ProbedProcess(`n${at + 1}`, child)),
      endpoints.map((endpoint, at) => ({
        host: '127.0.0.1',
        port: Number(endpoint.split(':')[1]),
        linePort: linePorts[at] as number,
        checkout,
        library: { timeoutMs: TIMEOUT_MS, attemptTimeoutMs: TIMEOUT_MS },
        passesOn: true,
        pipelines: true,
      })),
    );
    await cluster.#setVisitor();
    await cluster.#call('PUT', `/v1/kv/${LONG_KEY}`, { value: 'x'.repeat(15_000) });
    return cluster;
  }

  /** Drops the data that the store deliberately keeps for minutes: the history, and the logins through etcd's API. */
  async compact(): Promise<void> {
    await this.#setVisitor();
    const leases = () => this.#call<{ leases: unknown[] }>('GET', '/v1/leases');
    await until('all leases to expire', leases, { accept: ({ leases }) => leases.length === 0 });
    await this.#compactHistory();
  }

  /**
   * Empties the caches of watch pages, since only a long load would fill them to their limit. A series of large changes
   * evicts all other pages, and the pages of those changes are freed when their watch is closed.
   */
  async evictWatchPages(): Promise<void> {
    const clients = await Promise.all(this.targets.map(async (target) => connectGrpc(target, ROOT)));
    const listeners = clients.map(() => (): void => undefined);
    for (const [at, client] of clients.entries())
      await client.watch('large', { onValue: () => listeners[at]?.(), onError: () => undefined });
    // Each change counts twice, because the size of a page includes its gRPC encoding.
    for (let bytes = 0; bytes <= WATCH_CACHE_BYTES; bytes += 2 * LARGE_BYTES) {
      const changes = clients.map((_, at) => new Promise<void>((resolve) => (listeners[at] = resolve)));
      await this.#call('PUT', '/v1/kv/large', { value: 'x'.repeat(LARGE_BYTES) });
      await withDeadline('a large change', Promise.all(changes));
    }
    for (const client of clients) client.close();
    await this.#call('DELETE', '/v1/kv/large');
    await this.#compactHistory();
  }

  async #compactHistory(): Promise<void> {
    const { revision } = await this.#call<{ revision: number }>('PUT', '/v1/kv/compacted', { value: '' });
    await this.#call('POST', '/v1/compact', { revision });
    // A linearizable read waits until its node has applied the compaction.
    for (const target of this.targets) await call(target, 'GET', '/v1/kv/compacted');
    for (const target of this.targets)
      await until(`the store to shrink to ${MAX_STORE_BYTES} bytes`, () => storeBytes(target), {
        accept: (bytes) => bytes <= MAX_STORE_BYTES,
      });
  }

  /** Setting the password ends the user's logins. */
  async #setVisitor(): Promise<void> {
    await this.#call('POST', '/v1/users', {
      name: VISITOR.user,
      password: VISITOR.password,
      roles: ['root'],
    });
  }

  #call<Answer>(method: string, path: string, body?: object): Promise<Answer> {
    return call(this.targets[0] as Target, method, path, body);
  }
}

async function storeBytes(target: Target): Promise<number> {
  const metrics = await call<string>(target, 'GET', '/metrics');
  return Number(/^seaworthy_store_bytes (\S+)/m.exec(metrics)?.[1]);
}

/** Tries until the request succeeds. */
async function call<Answer>(target: Target, method: string, path: string, body?: object): Promise<Answer> {
  const http = httpTo(target, ROOT);
  const request = async () => ({ answer: await http.call<Answer>(method, path, body) });
  try {
    return (await until(`${method} ${path}`, request, { retryOnError: true })).answer;
  } finally {
    http.close();
  }
}
