// The product's commands that write and read one encrypted archive, as users run them.
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { connect } from '@seaworthy/client';
import { TestProcess } from '@seaworthy/test-support';
import { spawnProgram, startServers, type ObjectStore } from '@seaworthy/test-support/servers';

import type { Item } from '../../../packages/chaos/src/runner/history/keys.ts';
import { fromLibrary } from '../../../packages/chaos/src/seaworthy/system/result-mapping.ts';

const CLIENT = fileURLToPath(new URL('../../../packages/client/bin/seaworthy.js', import.meta.url));
const SERVER = fileURLToPath(new URL('../../../packages/kv-server/bin/seaworthy-server.js', import.meta.url));

/** A line of the archive, as `backup verify` shows it. */
export interface VerifiedLine {
  readonly restorable: readonly { readonly firstRevision: number; readonly lastRevision: number }[];
  readonly problems: readonly string[];
}

/** What `history --at` prints of a key. */
export type PrintedKey = Pick<Item, 'key' | 'value'> & { readonly lease?: number };

/** The message of a command that has failed. */
export interface Failure {
  readonly failure: string;
}

export class ArchiveCommands {
  readonly #directory: string;
  readonly #archive: readonly string[];
  /** Nothing else is inherited, so that no setting of the user can lead a command to another store or cluster. */
  readonly #env: NodeJS.ProcessEnv;

  constructor(store: ObjectStore, directory: string) {
    const keyFile = join(directory, 'key');
    writeFileSync(keyFile, randomBytes(32).toString('hex'), { mode: 0o600 });
    this.#directory = directory;
    this.#archive = [`s3://${store.bucket}/archive`, '--key-file', keyFile];
    this.#env = { PATH: process.env['PATH'], HOME: directory, ...store.env };
  }

  startArchiver(nodeUrls: readonly string[], storeUrl: string): ChildProcess {
    return spawnProgram(process.execPath, [CLIENT, 'backup', ...this.#archive, '--continuous', '--json'], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...this.#env, AWS_ENDPOINT_URL: storeUrl, SEAWORTHY_ENDPOINTS: nodeUrls.join(',') },
    });
  }

  async verify(): Promise<VerifiedLine[] | Failure> {
    const printed = await this.#run(CLIENT, 'backup', 'verify', ...this.#archive, '--json');
    return 'failure' in printed ? printed : printed.map((line) => JSON.parse(line) as VerifiedLine);
  }

  /** Restores a revision, starts a server on the result, and reads all of its keys. */
  async restore(point: number | 'end'): Promise<Item[] | Failure> {
    const directory = await mkdtemp(join(this.#directory, 'restored-'));
    const to = point === 'end' ? [] : ['--to', String(point)];
    const node = ['--node-id', 'n1', '--data-dir', join(directory, 'n1')];
    const printed = await this.#run(SERVER, 'restore', ...this.#archive, ...to, ...node);
    if ('failure' in printed) return printed;
    // Restored leases soon expire, so the keys are read at the new cluster's first revision.
    const revision = Number(/revisions go on at (\d+)/.exec(printed.join('\n'))?.[1]);
    const server = await startServers(directory, { nodes: 1, flags: ['--log-level', 'error'] });
    try {
      await using client = await connect({ endpoints: server.endpoints });
      return (await Array.fromAsync(client.list({ prefix: '', revision }))).map(fromLibrary);
    } finally {
      await server.stop();
    }
  }

  async keysAt(time: string): Promise<PrintedKey[] | Failure> {
    const printed = await this.#run(SERVER, 'history', ...this.#archive, '--prefix', '', '--at', time);
    // A state without keys is printed as an empty array.
    return 'failure' in printed ? printed : printed.flatMap((line) => JSON.parse(line) as PrintedKey | []);
  }

  async #run(...args: readonly string[]): Promise<string[] | Failure> {
    const command = new TestProcess(process.execPath, args, { env: this.#env });
    return (await command.exited()) === 0 ? command.lines : { failure: command.output.trim() };
  }
}
