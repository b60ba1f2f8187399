import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { MemberList, MemberStatus } from '@seaworthy/replica/internal';
import { freePorts, IS_BUILT, until } from '@seaworthy/test-support';

import type { ServerStatus } from '../health/status.ts';
import { writeServerBundle } from './server-bundle.ts';
import { ServerProcess } from './server-process.ts';

/** Short timeouts that a busy machine can still meet. */
const TIMING_FLAGS = ['--heartbeat-ms', '50', '--election-timeout-ms', '300', '--segment-bytes', '65536'];
/**
 * The command that users run. Unlike the single-file bundle, it has a compile cache, which the machines of a cluster
 * share.
 */
const COMMAND = fileURLToPath(new URL('../../bin/seaworthy-server.js', import.meta.url));
const LOG_CHARACTERS = 5000;

/** Servers as child processes, started and stopped as an operator would. */
export class ProcessCluster {
  readonly directory: string;
  readonly program: string;
  readonly #machines: Machine[] = [];
  #count = 0;

  private constructor(directory: string) {
    this.directory = directory;
    this.program = IS_BUILT ? COMMAND : join(directory, 'seaworthy-server.mjs');
  }

  static async open(): Promise<ProcessCluster> {
    const opened = new ProcessCluster(await mkdtemp(join(tmpdir(), 'seaworthy-mistakes-')));
    if (!IS_BUILT) await writeServerBundle(opened.program);
    return opened;
  }

  /** Creates new machines, on which no server has run yet. */
  async machines<Names extends readonly string[]>(
    ...names: Names
  ): Promise<{ [Position in keyof Names]: Machine }> {
    const made: Machine[] = [];
    for (const name of names) {
      const directory = join(this.directory, `${++this.#count}-${name}`);
      const machine = new Machine(this.program, name, directory);
      await machine.move();
      made.push(machine);
    }
    this.#machines.push(...made);
    return made as { [Position in keyof Names]: Machine };
  }

  /** Kills all servers that are still running, to free the processors for the next test. */
  async clear(): Promise<void> {
    await Promise.all(this.#machines.map((machine) => machine.kill()));
  }

  async close(): Promise<void> {
    await this.clear();
    await rm(this.directory, { recursive: true });
  }
}

/** One node's name, ports and data directory. */
export class Machine {
  readonly name: string;
  /** The addresses at which the node listens for peers and for clients. */
  peers = '';
  clients = '';
  readonly directory: string;
  /** The environment variables of the node's process. */
  env: Record<string, string> = {};
  readonly #file: string;
  #program: ServerProcess | null = null;

  constructor(file: string, name: string, directory: string) {
    this.#file = file;
    this.name = name;
    this.directory = directory;
  }

  get program(): ServerProcess {
    if (this.#program === null) throw new Error(`${this.name} was not started`);
    return this.#program;
  }

  get runs(): boolean {
    return this.#program?.isRunning ?? false;
  }

  get log(): string {
    return this.#program?.stdout ?? '';
  }

  get url(): string {
    return `http://${this.clients}`;
  }

  /** Assigns new ports. */
  async move(): Promise<void> {
    const [clients, peers] = await freePorts(2);
    this.clients = `127.0.0.1:${clients}`;
    this.peers = `127.0.0.1:${peers}`;
  }

  /** Starts the node with these additional flags, and does not wait for it. */
  start(...flags: readonly string[]): this {
    const own = ['--node-id', this.name, '--data-dir', this.directory];
    const listen = ['--listen-clients', this.clients, '--listen-peers', this.peers];
    this.#program = new ServerProcess(this.#file, [...own, ...listen, ...TIMING_FLAGS, ...flags], {
      XDG_CACHE_HOME: dirname(this.directory),
      ...this.env,
    });
    return this;
  }

  /** Runs another command of the program, which must succeed. */
  async run(...words: readonly string[]): Promise<string> {
    const program = new ServerProcess(this.#file, words);
    const code = await program.exited();
    if (code !== 0)
      throw new Error(`${words.join(' ')} ended with ${code}: ${program.stdout}${program.stderr}`);
    return program.stdout;
  }

  async stop(): Promise<void> {
    await this.#program?.stop();
  }

  async kill(): Promise<void> {
    await this.#program?.stop('SIGKILL');
  }

  /** Deletes the data directory, as a replaced disk or an operator's mistake would. */
  async empty(): Promise<void> {
    await rm(this.directory, { recursive: true });
  }

  /** Copies the directory as it is at one moment, like a snapshot of the volume: a running node is paused meanwhile. */
  async copyTo(directory: string): Promise<void> {
    const copy = async (): Promise<void> => {
      await rm(directory, { recursive: true, force: true });
      await cp(this.directory, directory, { recursive: true });
    };
    this.#program?.child.kill('SIGSTOP');
    try {
      // Retry once. A rename that the node began before it was paused may still finish, and remove a file that the copy
      // has already listed.
      await copy().catch(copy);
    } finally {
      this.#program?.child.kill('SIGCONT');
    }
  }

  /** Replaces the data directory with a copy. */
  async restoreFrom(directory: string): Promise<void> {
    await rm(this.directory, { recursive: true, force: true });
    await cp(directory, this.directory, { recursive: true });
  }

  /** Waits for the node to exit with code 65, and returns its last log message. */
  async refusal(): Promise<string> {
    const code = await this.program.exited();
    const last = this.program.records.at(-1);
    if (code !== 65) throw new Error(`${this.name} ended with ${code}: ${this.program.stdout.slice(-2000)}`);
    return String(last?.['msg']);
  }

  /** Waits for the first log message that matches. */
  async says(what: RegExp): Promise<string> {
    return await this.program.until(`a log message like ${String(what)}`, ({ records }) =>
      records.map(({ msg }) => String(msg)).find((message) => what.test(message)),
    );
  }

  /** Null if the node does not respond or has no status yet. */
  async status(): Promise<ServerStatus | null> {
    const response = await ask(this.url, 'GET', '/v1/status?hash=true');
    return response?.status === 200 ? (response.body as unknown as ServerStatus) : null;
  }

  /** Waits until the node listens for clients, or has exited. */
  async started(): Promise<void> {
    await this.program.until(
      'the log message "serving"',
      ({ isRunning, stdout }) => !isRunning || stdout.includes('"msg":"serving"'),
    );
  }

  async ready(): Promise<this> {
    await untilWhileRunning(
      `${this.name} to be ready`,
      async () => (await ask(this.url, 'GET', '/readyz'))?.status === 200,
      this,
    );
    return this;
  }
}

/**
 * Starts the nodes at once, and waits until each of them listens or has exited. Use this for nodes that may never
 * become ready.
 */
export async function startAll(machines: readonly Machine[], ...flags: readonly string[]): Promise<void> {
  await Promise.all(machines.map((machine) => machine.start(...flags).started()));
}

/** Starts the nodes at once, and waits until each is ready. */
export async function startReady(machines: readonly Machine[], ...flags: readonly string[]): Promise<void> {
  await Promise.all(machines.map((machine) => machine.start(...flags).ready()));
}

/** `--cluster` with these machines. */
export function cluster(...machines: readonly Machine[]): string[] {
  return ['--cluster', machines.map(({ name, peers }) => `${name}=${peers}`).join(',')];
}

export interface JsonResponse {
  readonly status: number;
  readonly body: Record<string, unknown>;
}

/** Sends a JSON request; null if there is no response. */
export async function ask(
  url: string,
  method: string,
  path: string,
  body?: unknown,
  timeoutMs = 20_000,
): Promise<JsonResponse | null> {
  try {
    const response = await fetch(url + path, {
      method,
      signal: AbortSignal.timeout(timeoutMs),
      ...(body === undefined
        ? {}
        : { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }),
    });
    return { status: response.status, body: (await response.json()) as Record<string, unknown> };
  } catch {
    return null;
  }
}

/**
 * Like `until`, for a condition that depends on machines. It fails at once if all of the machines have exited, and it
 * shows their logs.
 */
export async function untilWhileRunning<Value>(
  what: string,
  probe: () => Promise<Value | undefined | null | false>,
  ...machines: readonly Machine[]
): Promise<Value> {
  const details = (): string =>
    machines.map(({ name, log }) => `${name}:\n${log.slice(-LOG_CHARACTERS)}`).join('\n');
  const probeWhileRunning = async (): Promise<Value | undefined | null | false> => {
    const found = await probe();
    if ((found ?? false) === false && machines.length > 0 && machines.every(({ runs }) => !runs))
      throw new Error(`all machines ended while waiting for ${what}\n${details()}`);
    return found;
  };
  return await until(what, probeWhileRunning, { details });
}

/** The members as a machine lists them. */
export async function membersOf(machine: Machine): Promise<readonly MemberStatus[]> {
  const response = await ask(machine.url, 'GET', '/v1/members');
  return response?.status === 200 ? (response.body as unknown as MemberList).members : [];
}

/** Waits until the voters are exactly the nodes with these names, and all of them respond to the leader. */
export async function untilVoters(machine: Machine, ...names: readonly string[]): Promise<void> {
  await untilWhileRunning(
    `${names.join(', ')} to vote`,
    async () => {
      const members = await membersOf(machine);
      const voters = members.filter(({ role, active }) => role === 'voter' && active).map(({ name }) => name);
      return voters.length === members.length && voters.sort().join() === names.join();
    },
    machine,
  );
}

/** Waits until all machines agree on a leader, and returns it and the followers. */
export async function findLeader(
  ...machines: readonly Machine[]
): Promise<{ leader: Machine; followers: readonly Machine[] }> {
  const leader = await untilWhileRunning(
    'all to follow one leader',
    async () => {
      const all = await Promise.all(machines.map((machine) => machine.status()));
      const [first] = all;
      const isOne = all.every((status) => status !== null && status.leader === first?.leader);
      return isOne && machines[all.findIndex((status) => status?.role === 'leader')];
    },
    ...machines,
  );
  return { leader, followers: machines.filter((machine) => machine !== leader) };
}

/** Requests a membership change, and retries while there is no leader or the outcome is unknown. */
export async function change(
  machine: Machine,
  method: string,
  path: string,
  body?: unknown,
): Promise<JsonResponse> {
  let isUnsure = false;
  return await untilWhileRunning(
    `${machine.name} to answer ${method} ${path}`,
    async () => {
      const response = await ask(machine.url, method, path, body);
      if (isUnsure && method === 'DELETE' && response?.status === 404) return { status: 200, body: {} };
      isUnsure ||= response?.status === 504;
      return response?.status === 503 || response?.status === 504 ? null : response;
    },
    machine,
  );
}
