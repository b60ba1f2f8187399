import { readdir } from 'node:fs/promises';
import { join, relative } from 'node:path';

import { connect, type Client, type ClientOptions } from '@seaworthy/client';
import { Archive, timeText } from '@seaworthy/client/backup';
import { Archiver, verifyArchive, type ArchiverEvent } from '@seaworthy/client/internal/testing';
import { systemClock, type Clock } from '@seaworthy/core';
import { onTestFinished, vi } from 'vitest';

import { itemsIn } from '../../../commands/archive/changes.ts';
import { history } from '../../../commands/archive/history.ts';
import type { Point } from '../../../commands/archive/point.ts';
import { stateAt } from '../../../commands/archive/state-at.ts';
import type { KvServer } from '../../../server/kv-server.ts';
import type { KvServerOptions } from '../../../server/server-options.ts';
import { ServerCluster } from '../../../testing/server-cluster.ts';

export const DAY_SECONDS = 86_400;
const START_SECOND = Date.UTC(2027, 2, 1, 9) / 1_000;

/** An archiver whose rounds the test makes itself. */
export interface SteppedArchiver {
  readonly events: ArchiverEvent[];
  /** Makes one round, and waits for the base and the expiry that it starts. */
  round(): Promise<void>;
  /** Does what the archiver does after a signal. */
  stop(): Promise<void>;
}

interface ArchiverChoices {
  readonly retainMs?: number;
  /** The archiver's own time of day. Default: that of the servers. */
  readonly wallNow?: () => number;
  /** Default: it passes with the time of day, and so do the pauses between the archiver's tasks. */
  readonly monotonicNow?: () => number;
}

/** Real servers with a time of day that only the test moves, and an archive in a directory. */
export class ArchivedCluster {
  readonly cluster: ServerCluster;
  readonly location: string;
  key: string | null = null;
  /** The servers' time of day, in seconds. It stands still until the test changes it. */
  second: number = START_SECOND;
  readonly #clock: Clock = { ...systemClock, wallNow: () => this.second * 1_000 + 900 };
  readonly #closers: (() => unknown)[] = [];
  #client: Client | null = null;
  #options: ClientOptions = { endpoints: [] };

  private constructor(cluster: ServerCluster) {
    this.cluster = cluster;
    this.location = join(cluster.directory, 'archive');
  }

  static async create(): Promise<ArchivedCluster> {
    const world = new ArchivedCluster(await ServerCluster.create());
    onTestFinished(async () => {
      for (const close of world.#closers) await close();
      await world.cluster.close();
    });
    return world;
  }

  /** The client that connected last. */
  get kv(): Client {
    if (this.#client === null) throw new Error('no server was started');
    return this.#client;
  }

  async startOne(name = 'n1', options: Partial<KvServerOptions> = {}): Promise<KvServer> {
    const server = await this.cluster.start(name, { clock: this.#clock, ...options });
    await server.ready();
    await this.connect([server]);
    return server;
  }

  async startThree(options: Partial<KvServerOptions> = {}): Promise<KvServer[]> {
    const servers = await this.cluster.startThree({ clock: this.#clock, ...options });
    await this.connect(servers);
    return servers;
  }

  async connect(servers: readonly KvServer[], options: Partial<ClientOptions> = {}): Promise<Client> {
    this.#options = { endpoints: servers.map(({ clientUrl }) => clientUrl), ...options };
    const client = await connect(this.#options);
    this.#closers.push(() => client.close());
    return (this.#client = client);
  }

  /** Starts an archiver with the endpoints and login of the last client, and lets it store its first base. */
  async archiver(choices: ArchiverChoices = {}): Promise<SteppedArchiver> {
    const { retainMs = 7 * DAY_SECONDS * 1_000, wallNow = this.#clock.wallNow } = choices;
    const client = this.#options;
    const events: ArchiverEvent[] = [];
    const archiver = new Archiver({
      clientOptions: () => client,
      archive: await Archive.open(this.location, this.key),
      retainMs,
      clock: {
        ...systemClock,
        monotonicNow: choices.monotonicNow ?? (() => Math.abs(this.second - START_SECOND) * 1_000),
      },
      wallNow,
      signal: new AbortController().signal,
      onEvent: (event) => events.push(event),
    });
    this.#closers.push(() => archiver.close());
    const round = async (): Promise<void> => {
      await archiver.round();
      await archiver.settled();
    };
    await round();
    return { events, round, stop: () => archiver.run(AbortSignal.abort()) };
  }

  /** The keys and values that a restore to `point` gives. */
  async keysAt(point: Point, location: string = this.location): Promise<Record<string, string>> {
    const { replay } = await stateAt(await Archive.open(location, this.key), point);
    const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
    const items = itemsIn(replay.machine.store, () => true);
    return Object.fromEntries(items.map(({ key, value }) => [text(key), text(value)]));
  }

  /** The keys and values that the cluster itself has at a revision. */
  async liveKeys(revision?: number): Promise<Record<string, string>> {
    const items = await Array.fromAsync(this.kv.list({ revision }));
    return Object.fromEntries(items.map(({ key, text }) => [key, text]));
  }

  /** The objects whose path has this part, as paths within the archive. */
  async objects(part = ''): Promise<string[]> {
    const entries = await readdir(this.location, { recursive: true, withFileTypes: true });
    const files = entries.filter((entry) => entry.isFile());
    const paths = files.map(({ parentPath, name }) => relative(this.location, join(parentPath, name)));
    return paths.filter((path) => path.includes(part)).sort();
  }

  async problems(): Promise<string[]> {
    const lines = await verifyArchive(await Archive.open(this.location, this.key));
    return lines.flatMap(({ problems }) => problems);
  }

  history(...argv: readonly string[]): Promise<Printed> {
    return printedBy(() => history([this.location, ...argv]));
  }

  /** The time of day, this many seconds from now. */
  time(offset = 0): string {
    return timeText(this.second + offset);
  }
}

interface Printed {
  readonly code: number;
  readonly lines: string[];
  readonly errors: string;
}

export async function printedBy(command: () => Promise<number>): Promise<Printed> {
  const printed = { stdout: '', stderr: '' };
  const spies = (['stdout', 'stderr'] as const).map((name) =>
    vi.spyOn(process[name], 'write').mockImplementation((text: unknown, done?: unknown) => {
      printed[name] += String(text);
      if (typeof done === 'function') (done as () => void)();
      return true;
    }),
  );
  try {
    const code = await command();
    return { code, lines: printed.stdout.split('\n').slice(0, -1), errors: printed.stderr };
  } finally {
    for (const spy of spies) spy.mockRestore();
  }
}
