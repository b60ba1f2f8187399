import { appendFile, readFile } from 'node:fs/promises';

import { ChaosError } from '../../../../errors.ts';
import type { DiskHost, NodeDisks } from '../../controls/disk/node-disks.ts';
import type { PacketNetwork } from '../../controls/network/packet-network.ts';
import { emptiedLine } from '../../emptied.ts';
import type { EnvironmentNode } from '../../environment-node.ts';
import type { ProcessCount, ProcessStatus, Shutdown, WipeResult } from '../../environment.ts';
import type { SdkOutput } from '../../logs/sdk-output.ts';
import { nodeActions } from '../../node-actions.ts';
import type { ExitReporter } from '../../process/exits/exit-reporter.ts';
import { LOCAL_SHELL, type NodeHost } from '../../shell.ts';
import { stopSettingsOf, type StopSettings } from '../../stop-settings.ts';
import type { ContainerSpec, NodeActions, NodeCommand } from '../../system.ts';
import { Container, containerShell } from '../container.ts';
import { Agent } from './agent.ts';
import { installClockFiles, needsRenamedLibrary, variablesWith, type ClockFiles } from './clock-files.ts';
import { besideContainer, containerTail, volumeOptions } from './container-disks.ts';
import { docker } from './docker-cli.ts';
import { emptyVolumes } from './empty-volumes.ts';
import { labelFlags } from './labels.ts';
import { loggingFlags, type Logging } from './logging.ts';
import { readLogs, saveLogs } from './save-logs.ts';
import { sdkFlags } from './sdk-mount.ts';

/** The grace period between SIGTERM and SIGKILL. */
const END_SECONDS = 10;
const EXIT_MS = 10_000;
/** Podman 5.4 refuses to update the limits of a container whose health check is disabled. */
const IDLE_HEALTH_CHECK = ['--health-cmd', 'true', '--health-interval', '24h'];
/** Programs that run beside the node keep the real time. */
const REAL_TIME = ['-e', 'LD_PRELOAD=', '-e', 'NODE_OPTIONS='];
const AS_ROOT = ['-u', '0:0', ...REAL_TIME];

export interface ContainerPlan {
  readonly id: string;
  readonly runId: string;
  readonly image: string;
  /** Set if the data must outlive the container, although the image may declare no volume for it. */
  readonly needsVolume: boolean;
  readonly isPodman: boolean;
  /** The default signal is that of the image. */
  readonly stop: Partial<StopSettings>;
  readonly spec: ContainerSpec;
  readonly command: NodeCommand;
  /** The port of this computer at which clients reach it. */
  readonly hostPort: number;
  /** The node's fixed address in the clients' network, if clients connect to that address instead of `hostPort`. */
  readonly directAddress: string | undefined;
  /** Set if a second container, which keeps running, owns the node's network namespace. */
  readonly hasInfraContainer: boolean;
  readonly networks: { readonly clients: string; readonly peers: string };
  /** The node's address in the peer network. */
  readonly address: string;
  /**
   * The addresses of the other nodes in the peer network, by name. The engine would resolve a name to an address in the
   * clients' network.
   */
  readonly hosts: ReadonlyMap<string, string>;
  readonly packets: PacketNetwork;
  readonly disks: NodeDisks;
  readonly exits: ExitReporter;
  readonly sdkOutput: SdkOutput;
  readonly clock: ClockFiles;
  /** A folder of this computer with the first version of the clock's files. */
  readonly clockFolder: string;
  /** Whether it loads the copy of libfaketime in which two functions are renamed. */
  readonly hasRenamedLibrary: boolean;
  readonly logging: Logging;
  readonly logFile: string;
  /** Returns the history's clock once a run has asked for timestamps on the logs, and undefined before that. */
  readonly logClock: () => (() => number) | undefined;
}

/** One node in a container, with the agent that injects faults from inside. */
export class ContainerNode implements EnvironmentNode {
  readonly id: string;
  readonly address: string;
  readonly hostPort: number;
  readonly logFile: string;
  readonly name: string;
  /** The `machine` and `pids` of this host are meaningful only if the engine runs on this computer's kernel. */
  readonly host: NodeHost;
  readonly container: Container;
  /** The container that owns the node's network namespace, if that is not the node's own container. */
  readonly #infra: string | undefined;
  /** The report of an exit that is under way. */
  #reporting: Promise<void> = Promise.resolve();
  #plan: ContainerPlan;
  #agent: Agent | undefined;
  /** Output up to this time is already in the log file. */
  #savedUntil: string | undefined;
  readonly #unwritten = new Map<string, string>();
  #paused = false;
  /** True from a start until a kill, even if the container has exited on its own in the meantime. */
  #isStarted = false;
  /** Set once the packet network is attached to a namespace that survives restarts of the container. */
  #staysAttached = false;

  constructor(plan: ContainerPlan) {
    this.#plan = plan;
    this.id = plan.id;
    this.address = plan.address;
    this.hostPort = plan.hostPort;
    this.logFile = plan.logFile;
    this.name = `seaworthy-${plan.runId}-${plan.id}`;
    this.#infra = plan.hasInfraContainer ? `${this.name}-infra` : undefined;
    this.container = new Container({
      name: this.name,
      isPodman: plan.isPodman,
      reporter: plan.exits,
      node: {
        id: plan.id,
        listeners: () => plan.packets.listeners(plan.id, [plan.spec.clientPort, plan.spec.peerPort]),
        pids: async () => (await this.#live?.pids()) ?? [],
      },
    });
    this.host = {
      id: plan.id,
      addresses: [plan.address],
      network: containerShell(this.#infra ?? this.name, AS_ROOT),
      machine: LOCAL_SHELL,
      // While the node is being replaced, there is no container with this name.
      pids: () => this.container.pids().catch(() => []),
    };
  }

  get actions(): NodeActions {
    return nodeActions(this.container.shell(REAL_TIME), this.#plan.spec.dataDir);
  }

  get diskHost(): DiskHost {
    const { image, runId, spec } = this.#plan;
    const plain = { shell: besideContainer(this.name, image, runId), directory: spec.dataDir };
    return { ...this.host, plain: () => plain, tail: containerTail(this.name) };
  }

  /** Whether a process runs in it, and is not paused. */
  get isResponsive(): boolean {
    return this.running && !this.#paused;
  }

  get running(): boolean {
    return this.#live !== undefined;
  }

  get #live(): Agent | undefined {
    return this.#agent?.ended === false ? this.#agent : undefined;
  }

  async create(): Promise<void> {
    if (this.#infra !== undefined) {
      await this.#createInNetworks(this.#infra, ['--entrypoint', 'sleep', this.#plan.image, 'infinity']);
      await docker(['start', this.#infra]);
    }
    await this.#createWithDisk();
  }

  async #createWithDisk(): Promise<void> {
    const { disks, spec } = this.#plan;
    await disks.create(this.id);
    const directory = disks.dataDir(this.id);
    if (directory === undefined)
      return await this.#create(this.name, this.#plan.needsVolume ? ['--volume', spec.dataDir] : []);
    const options = Object.entries(volumeOptions(directory)).map(
      ([key, value]) => `volume-opt=${key}=${value}`,
    );
    const target = `"target=${spec.dataDir.replaceAll('"', '""')}"`;
    await this.#create(this.name, ['--mount', ['type=volume', target, ...options].join(',')]);
    await disks.sync(this.id);
  }

  /** `more`: further flags. */
  async #create(name: string, more: readonly string[]): Promise<void> {
    const { image, spec, command, clock, clockFolder, stop } = this.#plan;
    const [program = 'node', ...args] = command.argv;
    const variables = Object.entries(await variablesWith(clock, image, command.env));
    const rest = [
      ...variables.flatMap(([key, value]) => ['--env', `${key}=${value}`]),
      ...(spec.folder === undefined ? [] : ['--volume', `${spec.folder.here}:${spec.folder.there}:ro`]),
      ...(stop.stopSignal === undefined ? [] : ['--stop-signal', stop.stopSignal]),
      ...sdkFlags(this.#plan.sdkOutput, this.id, command.env),
      ...more,
      ...['--entrypoint', program, image, ...args],
    ];
    if (this.#infra === undefined) await this.#createInNetworks(name, rest);
    else await this.#createContainer(name, ['--network', `container:${this.#infra}`, ...rest]);
    await installClockFiles(clock, clockFolder, name, this.hasRenamedLibrary);
  }

  /** `rest`: the remaining arguments of `docker create`. */
  async #createInNetworks(name: string, rest: readonly string[]): Promise<void> {
    const { id, spec, hostPort, directAddress, networks, address, hosts } = this.#plan;
    await this.#createContainer(name, [
      ...['--hostname', id],
      // The legacy iptables needs NET_RAW, which Podman does not grant by default.
      ...['--cap-add', 'NET_ADMIN', '--cap-add', 'NET_RAW'],
      ...['--network', networks.clients, '--publish', `127.0.0.1:${hostPort}:${spec.clientPort}`],
      ...(directAddress === undefined ? [] : ['--ip', directAddress]),
      ...[...hosts].flatMap(([host, at]) => ['--add-host', `${host}:${at}`]),
      ...rest,
    ]);
    await docker(['network', 'connect', '--ip', address, '--alias', id, networks.peers, name]);
  }

  async #createContainer(name: string, rest: readonly string[]): Promise<void> {
    const { runId, logging, isPodman } = this.#plan;
    await docker([
      ...['create', '--name', name, ...labelFlags(runId), ...loggingFlags(logging)],
      ...['--init', '--restart', 'no', ...(isPodman ? IDLE_HEALTH_CHECK : ['--no-healthcheck'])],
      ...rest,
    ]);
  }

  get hasRenamedLibrary(): boolean {
    return this.#plan.hasRenamedLibrary;
  }

  /**
   * Restarts the node with the patched libfaketime whose functions are renamed, if the node needs it. `started`
   * resolves once the node's server is running.
   */
  async chooseLibrary(started: () => Promise<unknown>): Promise<void> {
    if (!(await needsRenamedLibrary(this.container.shell(REAL_TIME), started))) return;
    this.#plan = { ...this.#plan, hasRenamedLibrary: true };
    await this.kill();
    await installClockFiles(this.#plan.clock, this.#plan.clockFolder, this.name, true);
    await this.restart();
  }

  /**
   * Resolves when the process runs and the cuts are in force, or when the process has exited immediately. {@link
   * ContainerNode.status} distinguishes the two cases. Pass false for `attaches` if the caller attaches the node to the
   * packet network itself.
   */
  async restart(attaches = true): Promise<void> {
    if (this.running) return;
    await this.#reporting;
    await this.container.exits.begin();
    this.#plan.sdkOutput.setAside(this.id);
    await docker(['start', this.name]);
    this.#isStarted = true;
    this.#paused = false;
    try {
      // A restarted container has a new network namespace, without the cuts.
      const attached = attaches && !this.#staysAttached ? this.#plan.packets.attach([this.host]) : undefined;
      this.#staysAttached = this.#infra !== undefined;
      const started = Agent.start(this.name, this.container.shell(AS_ROOT)).then((agent) =>
        this.#follow(agent),
      );
      const [agent] = await Promise.all([started, attached]);
      for (const [path, text] of this.#unwritten) await agent.write(path, text);
      this.#unwritten.clear();
      this.container.servers.begin();
    } catch (cause) {
      // The helper exits with its container, a moment before the engine notices the exit.
      await this.container.awaitExit(EXIT_MS).catch(() => {
        throw cause;
      });
      await this.container.exits.update();
    }
  }

  /** The helper ends with its container, so an exit is noticed without a poll. */
  #follow(agent: Agent): Agent {
    agent.onExit(() => {
      if (this.#agent !== agent || !this.#plan.exits.isWatched) return;
      this.container.servers.cancel();
      this.#reporting = this.container
        .awaitExit(EXIT_MS)
        .then(() => this.container.exits.update())
        // If only the helper has ended, a later exit is found by the next kill.
        .catch(() => undefined);
    });
    return (this.#agent = agent);
  }

  async kill(): Promise<void> {
    if (!this.#isStarted) return;
    this.#isStarted = false;
    await this.#plan.disks.thaw(this.id);
    await this.#detach();
    if (!(await this.container.kill())) await this.container.exits.update();
  }

  async shutDown(signal?: AbortSignal): Promise<Shutdown> {
    if (!this.#isStarted) return { wasKilled: false };
    this.#isStarted = false;
    await this.#detach();
    await this.container.exits.update();
    return await this.container.stop(stopSettingsOf(this.#plan.stop).stopGraceMs, signal);
  }

  /** Prepares for the end of the container. */
  async #detach(): Promise<void> {
    await this.container.servers.finish();
    this.#agent?.close();
    this.#agent = undefined;
    this.#paused = false;
    await this.#reporting;
    if (this.#infra === undefined) await this.#plan.packets.detach(this.id);
  }

  async status(): Promise<ProcessStatus> {
    if (!this.#isStarted) return { runs: false };
    const { runs, exitCode } = await this.container.state();
    return runs ? { runs } : { runs, exitCode };
  }

  /**
   * When a container's init process exits, the kernel ends all of its other processes. A stopped container therefore
   * has no processes.
   */
  async processes(): Promise<ProcessCount> {
    const count = await this.#live?.processes().catch(() => undefined);
    if (count !== undefined) return count;
    if ((await this.container.state()).runs)
      throw new ChaosError('environment_failed', `the processes of ${this.id} cannot be listed`);
    return { running: 0, stopped: 0 };
  }

  async listens(): Promise<boolean> {
    return await this.#plan.packets.listens(this.id, { port: this.#plan.spec.clientPort, protocol: 'tcp' });
  }

  /** Kills it, and deletes what it stored. */
  async empty(): Promise<WipeResult> {
    await this.kill();
    await this.saveLogs();
    const { runId, image, spec } = this.#plan;
    const emptied = await emptyVolumes({ runId, image, container: this.name, folder: spec.dataDir });
    await this.#plan.disks.sync(this.id);
    await appendFile(this.logFile, emptiedLine(this.id));
    return emptied;
  }

  /** Replaces the container by a new one without data. */
  async renew(command: NodeCommand): Promise<void> {
    await this.empty();
    await docker(['rm', '-f', '-v', this.name]);
    this.#plan = { ...this.#plan, command };
    await this.#createWithDisk();
  }

  /** Stops the container with SIGTERM, and starts a new container on the same data. */
  async replace(command: NodeCommand): Promise<void> {
    const [former, next] = [`${this.name}-former`, `${this.name}-next`];
    this.#plan = { ...this.#plan, command };
    await this.#create(next, ['--volumes-from', this.name]);
    const wasStarted = this.#isStarted;
    this.#isStarted = false;
    await this.#detach();
    if (wasStarted) await this.container.exits.update();
    await docker(['stop', '--time', String(END_SECONDS), this.name]);
    await docker(['rename', this.name, former]);
    await docker(['rename', next, this.name]);
    await this.restart();
    await saveLogs(former, this.logFile, { since: this.#savedUntil, now: this.#plan.logClock() });
    this.#savedUntil = undefined;
    // The data volumes are shared with the new container, and stay.
    await docker(['rm', former]);
  }

  /** Replaces the stopped container by a container of another image on the same data, and does not start it. */
  async setImage(image: string): Promise<void> {
    const next = `${this.name}-next`;
    this.#plan = { ...this.#plan, image };
    await this.#create(next, ['--volumes-from', this.name]);
    await this.saveLogs();
    // The data volumes are shared with the new container, and stay.
    await docker(['rm', this.name]);
    await docker(['rename', next, this.name]);
    this.#savedUntil = undefined;
  }

  async pause(): Promise<void> {
    await this.#live?.pause();
    this.#paused = this.running;
  }

  async resume(): Promise<void> {
    if (this.#paused) await this.#live?.resume();
    this.#paused = false;
  }

  /** Writes a file in the container. If the container is not running, the write is deferred until its next start. */
  async write(path: string, text: string): Promise<void> {
    const agent = this.#live;
    if (agent === undefined) this.#unwritten.set(path, text);
    else await agent.write(path, text);
  }

  /** Undefined if the container has ended. */
  async hasAny(paths: readonly string[]): Promise<boolean | undefined> {
    return await this.#live?.exists(paths).catch(() => undefined);
  }

  /** Everything that the node has printed so far, including the output of its earlier containers. */
  async readLog(): Promise<string> {
    const unsaved = await readLogs(
      this.name,
      this.#savedUntil === undefined ? [] : ['--since', this.#savedUntil],
    );
    return (await readFile(this.logFile, 'utf8').catch(() => '')) + unsaved;
  }

  /**
   * Appends the container's output to the node's log file. If the container is not running, no line is lost or
   * repeated.
   */
  async saveLogs(): Promise<void> {
    const now = new Date().toISOString();
    await saveLogs(this.name, this.logFile, { since: this.#savedUntil, now: this.#plan.logClock() });
    this.#savedUntil = now;
  }
}
