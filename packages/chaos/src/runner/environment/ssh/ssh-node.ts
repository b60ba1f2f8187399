import { lookup } from 'node:dns/promises';
import { closeSync, fstatSync, openSync } from 'node:fs';
import { isIPv4 } from 'node:net';

import { ChaosError } from '../../../errors.ts';
import { poll } from '../../../util/retry.ts';
import { checkRequirements } from '../check-requirements.ts';
import type { NativeClocks } from '../controls/clock/native-clocks.ts';
import type { TimeNamespaces } from '../controls/clock/time-namespaces.ts';
import type { NodeDisks } from '../controls/disk/node-disks.ts';
import type { PacketNetwork } from '../controls/network/packet-network.ts';
import type { EnvironmentNode } from '../environment-node.ts';
import type { ProcessCount, Shutdown } from '../environment.ts';
import { markIncomplete } from '../logs/log-ends.ts';
import { nodeActions } from '../node-actions.ts';
import { portsOf, tcpPortsOf } from '../node-context.ts';
import { Child } from '../process/child.ts';
import type { ExitReporter } from '../process/exits/exit-reporter.ts';
import { LogTail } from '../process/exits/log-tail.ts';
import { ServerWatch } from '../process/exits/server-watch.ts';
import { markerAssignment, newMarker } from '../process/marker.ts';
import { LOCAL_SHELL, runIn, type NodeHost, type Shell } from '../shell.ts';
import { stopSettingsOf } from '../stop-settings.ts';
import { asUser, lookUpUser, type SystemUser } from '../system-user.ts';
import type { NodeActions, NodeCommand, SystemUnderTest } from '../system.ts';
import { DETACH, FOLLOW, processCommand } from './remote-scripts.ts';
import { LIST_ADDRESSES } from './second-network.ts';
import { SshConnection } from './ssh-connection.ts';
import { sshFlags, type SshOptions } from './ssh-options.ts';

export interface SshNodePlan {
  readonly id: string;
  readonly host: string;
  readonly ssh: SshOptions;
  readonly system: SystemUnderTest;
  /** Paths on this computer. */
  readonly socket: string;
  readonly logFile: string;
  readonly network: PacketNetwork;
  readonly disks: NodeDisks;
  readonly clocks: NativeClocks;
  readonly monotonic: TimeNamespaces;
  readonly exits: ExitReporter;
  /** Aborted when the environment stops; no node starts afterwards. */
  readonly stopped: AbortSignal;
  commandOf(node: SshNode): NodeCommand;
}

/** PostgreSQL refuses a data directory that others can read. A program that logs to /dev/stderr reopens its log. */
const MAKE_FILES = 'set -e; mkdir -p "$1"; chmod 700 "$1"; : >>"$2"; chown "$3" "$1" "$2"';
const FIND_PROGRAM = 'cd "$1" && { command -v -- "$2" || true; }';

/** A node on a machine of its own: its files, its processes and its log. */
export class SshNode implements EnvironmentNode {
  readonly id: string;
  readonly hostName: string;
  readonly logFile: string;
  readonly logTail: LogTail;
  readonly connection: SshConnection;
  /**
   * A node is detached from the connection that started it. Its exit is therefore found by polling, and its exit code
   * is unknown.
   */
  readonly servers: ServerWatch;
  /** Whether it is killed or paused. */
  isSilent = false;
  /** Where clients reach it; known after {@link SshNode.connect}. */
  clientHost: string;
  readonly #plan: SshNodePlan;
  readonly #marker = newMarker();
  /** The marker for the programs that `actions` starts. They end with the run, but no fault acts on them. */
  readonly #actionMarker = newMarker();
  #address = '';
  #addresses: readonly string[] = [];
  #dataDir = '';
  #user: SystemUser | undefined;
  #fetching: Promise<void> = Promise.resolve();
  #follower: Child | undefined;
  #followsUntil: AbortSignal | undefined;

  constructor(plan: SshNodePlan) {
    const { id, host, ssh, socket, logFile } = plan;
    this.#plan = plan;
    this.id = id;
    this.hostName = host;
    this.logFile = logFile;
    this.logTail = new LogTail(logFile);
    this.clientHost = host.replace(/.*@/, '');
    this.connection = new SshConnection({ host, ssh, socket, markers: [this.#marker, this.#actionMarker] });
    const ports = tcpPortsOf(plan.system, id).map(({ port }) => port);
    const watched = {
      id,
      listeners: () => plan.network.listeners(id, ports),
      pids: () => this.host.pids(),
      isCommandWatched: () => false,
      log: () => this.fetchLog().then(() => this.logTail.take()),
    };
    this.servers = new ServerWatch(watched, plan.exits);
  }

  /** Where it listens, and where the other nodes reach it. */
  get address(): string {
    return this.#address;
  }

  /** All IPv4 addresses of its machine. */
  get addresses(): readonly string[] {
    return this.#addresses;
  }

  get dataDir(): string {
    return this.#dataDir;
  }

  /** The log file on its machine. */
  get remoteLog(): string {
    return `${this.connection.login.folder}/node.log`;
  }

  get host(): NodeHost {
    const { shell } = this.connection;
    const pids = async (): Promise<number[]> => (await this.#members()).map(({ pid }) => pid);
    return { id: this.id, addresses: [this.#address], network: shell, machine: shell, pids };
  }

  get actions(): NodeActions {
    const shell: Shell = (argv) => this.connection.shell(marked(this.#actionMarker, this.#asUser(argv)));
    return nodeActions(shell, this.#dataDir);
  }

  /** Throws `environment_unavailable` if the machine cannot run the system. */
  async connect(): Promise<void> {
    const { host, ssh, system } = this.#plan;
    await this.connection.open();
    const { shell, login } = this.connection;
    const given = ssh.addresses?.[host];
    this.#address = given ?? login.address.replace(/^::ffff:/, '');
    if (!isIPv4(this.#address)) {
      const text = `the host ${host} was reached at ${login.address}; name its IPv4 address in ssh.addresses`;
      throw new ChaosError('environment_unavailable', text);
    }
    this.clientHost = given ?? (await resolveHost(host, ssh)) ?? this.#address;
    this.#addresses = [...new Set((await runIn(shell, LIST_ADDRESSES)).match(/\S+/g))];
    await checkRequirements(shell, system.requires, `on ${host}`);
    if (system.user !== undefined) this.#user = await lookUpUser(shell, system.user, `on ${host}`);
  }

  async makeFiles(dataDir = `${this.connection.login.folder}/data`): Promise<void> {
    const owner = `${this.#user?.uid ?? 0}:${this.#user?.gid ?? 0}`;
    await runIn(this.connection.shell, ['sh', '-c', MAKE_FILES, 'sh', dataDir, this.remoteLog, owner]);
    this.#dataDir = dataDir;
  }

  async kill(): Promise<void> {
    this.isSilent = true;
    await this.servers.finish();
    await this.#plan.disks.thaw(this.id);
    await this.signal('destroy');
  }

  async shutDown(signal?: AbortSignal): Promise<Shutdown> {
    const { stopSignal, stopGraceMs: timeoutMs } = stopSettingsOf(this.#plan.system);
    this.isSilent = true;
    await this.servers.finish();
    await this.signal('send', stopSignal.slice('SIG'.length));
    const hasEnded = await poll(async () => !(await this.runs()), { timeoutMs, intervalMs: 100, signal });
    await this.kill();
    return { wasKilled: hasEnded !== true };
  }

  async restart(): Promise<void> {
    const { id, clocks, monotonic, stopped } = this.#plan;
    if (await this.runs()) return;
    await this.servers.finish();
    const command = this.#plan.commandOf(this);
    await clocks.prepare(id, () => command);
    await monotonic.beforeStart(id);
    stopped.throwIfAborted();
    await this.#launch(command);
    this.isSilent = false;
    if (!stopped.aborted) this.servers.begin();
  }

  async pause(): Promise<void> {
    this.isSilent = true;
    await this.signal('pause');
  }

  async resume(): Promise<void> {
    await this.signal('resume');
    this.isSilent = false;
  }

  async runs(): Promise<boolean> {
    return (await this.#members()).length > 0;
  }

  async listens(): Promise<boolean> {
    const [first] = portsOf(this.#plan.system, this.id);
    return await (first === undefined ? this.runs() : this.#plan.network.listens(this.id, first));
  }

  async hasProgram({ argv: [program = ''], env = {} }: NodeCommand): Promise<boolean> {
    const find = ['/bin/sh', '-c', FIND_PROGRAM, 'sh', this.#dataDir, program];
    return (await runIn(this.connection.shell, [...withVariables(env), ...find])) !== '';
  }

  /** Resolves when the process exists. */
  async #launch({ argv, env = {} }: NodeCommand): Promise<void> {
    const { id, clocks, monotonic } = this.#plan;
    const { shell } = this.connection;
    const variables = withVariables(env);
    // Check here, because behind the wrapper commands a missing program would show up only in the log.
    if (!(await this.hasProgram({ argv, env })))
      throw new ChaosError(
        'environment_unavailable',
        `the program ${argv[0]} was not found on ${this.hostName}`,
      );
    // Fetch all output of the previous start first, so that it is skipped in later quotes.
    await this.fetchLog();
    this.logTail.skip();
    // Only root can enter a time namespace, and only the system's own program loads libfaketime.
    const command = monotonic.wrap(id, this.#asUser([...variables, ...clocks.wrap(id, argv)]));
    await runIn(
      shell,
      marked(this.#marker, ['sh', '-c', DETACH, 'sh', this.#dataDir, this.remoteLog, ...command]),
    );
  }

  async signal(action: 'pause' | 'resume' | 'destroy' | 'send', ...args: readonly string[]): Promise<void> {
    await runIn(this.connection.shell, [...processCommand(action, this.#marker), ...args]);
  }

  async processes(): Promise<ProcessCount> {
    const members = await this.#members();
    const stopped = members.filter(({ state }) => 'Tt'.includes(state)).length;
    return { running: members.length - stopped, stopped };
  }

  /**
   * Streams the node's output to the local log file until the signal is aborted. Calling it again restarts the stream
   * if that has failed.
   */
  async followLog(signal: AbortSignal): Promise<void> {
    this.#followsUntil = signal;
    await this.#inTurn(async () => this.#follow());
  }

  /** Brings the log file up to date. Resolves with false if that failed, as it does without a connection. */
  async fetchLog(): Promise<boolean> {
    let isComplete = false;
    await this.#inTurn(async () => {
      // Two copies running at once would duplicate lines.
      await this.#follower?.close();
      this.#follower = undefined;
      isComplete = (await this.#copyLog(['tail', '-c']).close()).code === 0;
      this.#follow();
    });
    return isComplete;
  }

  /** Ends the node's processes, and fetches the rest of its log. */
  async close(): Promise<void> {
    const { isOpen } = this.connection;
    if (isOpen) await this.signal('destroy').catch(() => undefined);
    if (this.#dataDir !== '' && !(isOpen && (await this.fetchLog())))
      markIncomplete(this.logFile, `it could not be read from ${this.hostName}`);
  }

  async #inTurn(step: () => Promise<void>): Promise<void> {
    this.#fetching = this.#fetching.then(step).catch(() => undefined);
    await this.#fetching;
  }

  #follow(): void {
    if (this.#followsUntil?.aborted !== false || this.#follower?.hasExited === false) return;
    this.#follower = this.#copyLog(['sh', '-c', FOLLOW, 'sh']).unref();
  }

  /**
   * Runs `command` on the machine with two more arguments: the position of the first byte that the local log file
   * lacks, and the path of the remote log.
   */
  #copyLog(command: readonly string[]): Child {
    const file = openSync(this.logFile, 'a');
    try {
      const argv = this.connection.shell([...command, `+${fstatSync(file).size + 1}`, this.remoteLog]);
      return new Child(argv, { stdio: ['pipe', file, 'ignore'] });
    } finally {
      closeSync(file);
    }
  }

  async #members(): Promise<{ readonly pid: number; readonly state: string }[]> {
    const text = await runIn(this.connection.shell, processCommand('members', this.#marker));
    return [...text.matchAll(/^(\d+) (\S)$/gm)].map(([, pid, state = '']) => ({ pid: Number(pid), state }));
  }

  #asUser(argv: readonly string[]): readonly string[] {
    return (this.#user === undefined ? LOCAL_SHELL : asUser(this.#user))(argv);
  }
}

/** See `process/marker.ts`. */
function marked(marker: number, argv: readonly string[]): readonly string[] {
  return ['prlimit', `--locks=${marker}:`, '--', 'env', markerAssignment(marker), ...argv];
}

/**
 * The address to which `ssh` connects. Behind NAT, it differs from the machine's own address. Returns undefined if the
 * address is only the local end of a tunnel, or if a jump host resolves the name.
 */
async function resolveHost(host: string, ssh: SshOptions): Promise<string | undefined> {
  try {
    const stdout = await runIn(LOCAL_SHELL, ['ssh', '-G', ...sshFlags(ssh), '--', host]);
    if (/^proxy(jump|command) /m.test(stdout)) return undefined;
    const { address } = await lookup(/^hostname (.+)$/m.exec(stdout)?.[1] ?? host, { family: 4 });
    return address.startsWith('127.') ? undefined : address;
  } catch {
    return undefined;
  }
}

function withVariables(env: Readonly<Record<string, string>>): string[] {
  return ['env', '--', ...Object.entries(env).map((pair) => pair.join('='))];
}
