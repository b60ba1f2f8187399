import { randomUUID } from 'node:crypto';
import { cp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { createClient } from '@seaworthy/client';

import { freePorts } from '../../runner/environment/free-ports.ts';
import { NodeProcess } from '../../runner/environment/process/node-process.ts';
import type { NodeCommand } from '../../runner/environment/system.ts';
import { poll } from '../../util/retry.ts';
import { attempt } from '../simulation/features/host.ts';
import type { Rebuilds } from '../simulation/features/operator.ts';
import type { RunContext } from '../simulation/features/run-context.ts';
import { clearedSettings, packagedServer, runServerCommand } from '../system/server.ts';

const NAMES = ['n1', 'n2', 'n3'] as const;
const SECRET_FILE = 'secret';
const BACKUP_MS = 20_000;
const VOTERS_MS = 60_000;
const POLL_MS = 200;

interface Node {
  readonly name: string;
  readonly clients: string;
  readonly peers: string;
  readonly data: string;
  readonly process: NodeProcess;
}

/**
 * A cluster of three server processes on this machine. It is restored and recovered with the same commands that an
 * operator would type.
 */
export class ProcessCluster {
  readonly #run: RunContext;
  readonly #directory: string;
  readonly #nodes: readonly Node[];
  /** The node that the others join; null for the first cluster. */
  #first: Node | null = null;
  #isStopped = false;

  private constructor(run: RunContext, directory: string, ports: readonly number[]) {
    this.#run = run;
    this.#directory = directory;
    this.#nodes = NAMES.map((name, at) => {
      const node: Node = {
        name,
        clients: `127.0.0.1:${ports[2 * at]}`,
        peers: `127.0.0.1:${ports[2 * at + 1]}`,
        data: join(directory, 'data', name),
        process: new NodeProcess(name, () => this.#commandOf(node), join(directory, `${name}.log`)),
      };
      return node;
    });
  }

  /** The servers keep their data and logs in `directory`. */
  static async create(run: RunContext, directory: string): Promise<ProcessCluster> {
    // Access control needs a secret between the nodes.
    await writeFile(join(directory, SECRET_FILE), randomUUID(), { mode: 0o600 });
    return new ProcessCluster(run, directory, await freePorts(2 * NAMES.length));
  }

  get clientUrls(): readonly string[] {
    return this.#nodes.map(({ clients }) => `http://${clients}`);
  }

  async start(): Promise<void> {
    if (!this.#isStopped) await Promise.all(this.#nodes.map(({ process }) => process.start()));
  }

  /** Ends all servers for good, and deletes what they stored; their logs remain. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#killAll();
    await rm(join(this.#directory, 'data'), { recursive: true, force: true, maxRetries: 5 });
  }

  /**
   * Returns the operations that back up and rebuild this cluster. Backups are taken at `address`, using root's token.
   */
  rebuilder(address: string, token: string | null, onNewCluster: () => void): Rebuilds {
    const backup = join(this.#directory, 'data', 'backup');
    const copy = join(this.#directory, 'data', 'survivor');
    const rebuild = async (number: number, fill: (first: Node) => Promise<void>): Promise<void> => {
      const first = this.#nodes[number - 1];
      if (first === undefined) throw new RangeError(`there is no node ${number}`);
      await this.#untilAllVote(address, token);
      await this.#killAll();
      await fill(first);
      for (const other of this.#nodes) if (other !== first) await remove(other.data);
      this.#first = first;
      this.#run.exercised.rebuilds++;
      this.#run.note(`${first.name} begins a new cluster`);
      onNewCluster();
      await this.start();
    };
    return {
      backUp: async () => {
        await using client = createClient({
          endpoints: address,
          token: token ?? undefined,
          timeoutMs: BACKUP_MS,
        });
        await remove(backup);
        await client.backup(backup);
      },
      restore: ({ node }) =>
        rebuild(node, async ({ name, data }) => {
          await remove(data);
          await runServerCommand('restore', backup, '--node-id', name, '--data-dir', data);
        }),
      recover: ({ node, isRepeated }) =>
        rebuild(node, async ({ data }) => {
          const [from, to] = isRepeated ? [copy, data] : [data, copy];
          await remove(to);
          await cp(from, to, { recursive: true });
          await runServerCommand('recover', data, '--yes');
        }),
    };
  }

  /**
   * Waits until all nodes are voters. Without this wait, a busy machine could replace a cluster before the clients have
   * used it. Also, `recover` changes nothing in a cluster that has only one voter.
   */
  async #untilAllVote(address: string, token: string | null): Promise<void> {
    await using client = createClient({ endpoints: address, token: token ?? undefined });
    const allVote = async (): Promise<boolean> => {
      const list = await attempt(client.members.list());
      return 'members' in list && list.members.filter(({ role }) => role === 'voter').length === NAMES.length;
    };
    if (await poll(allVote, { timeoutMs: VOTERS_MS, intervalMs: POLL_MS })) return;
    throw new Error(`not all nodes were voters within ${VOTERS_MS} ms`);
  }

  async #killAll(): Promise<void> {
    await Promise.all(this.#nodes.map(({ process }) => process.kill()));
  }

  #commandOf(node: Node): NodeCommand {
    const first = this.#first;
    const list = this.#nodes.map(({ name, peers }) => `${name}=${peers}`).join();
    const bootstrap = first === null || first === node ? ['--cluster', list] : ['--join', first.peers];
    return {
      argv: [
        ...[
          process.execPath,
          packagedServer(),
          '--node-id',
          node.name,
          '--data-dir',
          node.data,
          ...bootstrap,
        ],
        ...['--listen-clients', node.clients, '--listen-peers', node.peers],
        ...['--secret-file', join(this.#directory, SECRET_FILE)],
        ...['--election-timeout-ms', String(this.#run.plan.electionTimeoutMs), '--log-format', 'json'],
      ],
      env: clearedSettings(),
    };
  }
}

async function remove(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true });
}
