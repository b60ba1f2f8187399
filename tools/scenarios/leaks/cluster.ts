import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { freePorts, until, withDeadline } from '@seaworthy/test-support';

import { MIB } from '../../bench/numbers.mjs';
import type { Target } from './clients/client.ts';
import { basic, HttpConnection } from './clients/http-connection.ts';
import { connectGrpc } from './clients/grpc.ts';
import { ProbedProcess } from './probed-process.ts';
import { ROOT, VISITOR } from './users.ts';
import { LONG_KEY } from './worker.ts';

const NODES = 3;
/** What may grow up to a limit gets a low one, so that the first part of the load reaches it. */
const FLAGS = {
  '--max-log-memory-bytes': MIB,
  '--snapshot-every-entries': 5_000,
  '--history-bytes': 16 * MIB,
  // A collection or a busy machine must not start an election.
  '--election-timeout-ms': 2_000,
  '--log-level': 'error',
};
/** The capacity of a node's cache of watch pages. */
export const WATCH_CACHE_BYTES = 8 * MIB;
/** The memory of the load's few keys, once a node has freed their history in the background. */
const MAX_STORE_BYTES = 2 * MIB;
const LARGE_BYTES = MIB / 8;

/** Three servers with access control, and the steps that bring them into the same state after any load. */
export class Cluster {
  readonly nodes: readonly ProbedProcess[];
  readonly targets: readonly Target[];

  private constructor(nodes: readonly ProbedProcess[], targets: readonly Target[]) {
    this.nodes = nodes;
    this.targets = targets;
  }

  static async start(node: string, checkout: string, directory: string): Promise<Cluster> {
    const [ports, linePorts, peerPorts] = [
      await freePorts(NODES),
      await freePorts(NODES),
      await freePorts(NODES),
    ];
    const passwordFile = join(directory, 'password');
    writeFileSync(passwordFile, ROOT.password);
    const nodes = ports.map((port, at) => {
      const id = `n${at + 1}`;
      const flags = {
        ...FLAGS,
        '--node-id': id,
        '--data-dir': join(directory, id),
        '--cluster': peerPorts.map((peer, other) => `n${other + 1}=127.0.0.1:${peer}`).join(','),
        '--listen-clients': `127.0.0.1:${port}`,
        '--listen-lines': `127.0.0.1:${linePorts[at]}`,
        '--listen-peers': `127.0.0.1:${peerPorts[at]}`,
        '--root-password-file': passwordFile,
      };
      const program = join(checkout, 'packages/kv-server/bin/seaworthy-server.js');
      return new ProbedProcess(id, node, [program, ...Object.entries(flags).flat().map(String)]);
    });
    const cluster = new Cluster(
      nodes,
      ports.map((port, at) => ({ port, linePort: linePorts[at] as number, checkout })),
    );
    const ready = Promise.all(ports.map((port) => call(port, 'GET', '/readyz')));
    await Promise.race([ready, ...nodes.map(({ failure }) => failure)]);
    await cluster.#setVisitor();
    await cluster.#call('PUT', `/v1/kv/${LONG_KEY}`, { value: 'x'.repeat(15_000) });
    return cluster;
  }

  /** Drops what the store keeps on purpose for minutes: the history, and the logins through etcd's API. */
  async compact(): Promise<void> {
    await this.#setVisitor();
    const leases = () => this.#call<{ leases: unknown[] }>('GET', '/v1/leases');
    await until('all leases to expire', leases, { accept: ({ leases }) => leases.length === 0 });
    await this.#compactHistory();
  }

  /**
   * Empties the caches of watch pages, which would take a long load to fill. Large changes evict all pages, and leave
   * with their own watch.
   */
  async evictWatchPages(): Promise<void> {
    const clients = await Promise.all(this.targets.map((target) => connectGrpc(target, ROOT)));
    const listeners = clients.map(() => (): void => undefined);
    for (const [at, client] of clients.entries()) await client.watch('large', () => listeners[at]?.());
    // A page counts with its encoding for gRPC.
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
    for (const { port } of this.targets) await call(port, 'GET', '/v1/kv/compacted');
    for (const { port } of this.targets)
      await until(`the store to shrink to ${MAX_STORE_BYTES} bytes`, () => storeBytes(port), {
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
    return call((this.targets[0] as Target).port, method, path, body);
  }
}

async function storeBytes(port: number): Promise<number> {
  const metrics = await call<string>(port, 'GET', '/metrics');
  return Number(/^seaworthy_store_bytes (\S+)/m.exec(metrics)?.[1]);
}

/** Tries until the request succeeds. */
async function call<Answer>(port: number, method: string, path: string, body?: object): Promise<Answer> {
  const http = new HttpConnection(port, basic(ROOT));
  const request = async () => ({ answer: await http.call<Answer>(method, path, body) });
  try {
    return (await until(`${method} ${path}`, request, { retryOnError: true })).answer;
  } finally {
    http.close();
  }
}
