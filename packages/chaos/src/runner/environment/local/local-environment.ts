// Runs each node as a tree of processes on this computer. The nodes reach each other through a
// `LocalNetwork`, made of network namespaces or of proxies, in which links are cut. Signals kill and
// pause a node. A preloaded module sets the clocks of a system with `runtime: 'node'`. Other systems get
// libfaketime or, where that is missing, `PreloadedClocks`.
import { rm } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';

import { poll } from '../../../util/retry.ts';
import { BaseEnvironment } from '../base-environment.ts';
import { checkRequirements } from '../check-requirements.ts';
import {
  askClock,
  awaitSetting,
  checkClockSetting,
  CLOCK_SHIM,
  HOST_CLOCK,
  readShimmedClock,
  readTakenSetting,
  shimSetting,
  WALL_CLOCK_SHIM,
} from '../controls/clock/clock-control.ts';
import { hasLibfaketime, NativeClocks, type ClockAccess } from '../controls/clock/native-clocks.ts';
import { TimeNamespaces } from '../controls/clock/time-namespaces.ts';
import { cgroupLimiter } from '../controls/cpu/cgroup-limiter.ts';
import { NodeCpus } from '../controls/cpu/node-cpus.ts';
import { NodeDisks } from '../controls/disk/node-disks.ts';
import type {
  Bypass,
  Capability,
  Caveat,
  ClockReading,
  ClockSetting,
  DiskFault,
  Environment,
  EnvironmentOptions,
  FaultClass,
  Link,
  NodeAddress,
  NodePool,
  ProcessCount,
  ProcessStatus,
  Route,
  Shutdown,
  WipeResult,
} from '../environment.ts';
import type { TrafficControl } from '../controls/network/traffic.ts';
import { peerAddressOf, portsOf } from '../node-context.ts';
import { StrayProcesses } from '../process/stray-processes.ts';
import { LOCAL_SHELL, WINDOWS_REMEDY } from '../shell.ts';
import { lookUpUser } from '../system-user.ts';
import type { NodeActions, SystemUnderTest } from '../system.ts';
import { clockHook } from './clock-hook.ts';
import { createNetwork, type NetworkChoice } from './create-network.ts';
import type { LocalNetwork } from './local-network.ts';
import { LocalNode, type LocalCluster } from './local-node.ts';
import { NodeFolders } from './node-folders.ts';
import type { NodeHook } from './node-hook.ts';
import { PreloadedClocks } from './preloaded-clocks.ts';
import { replaceFile } from './replace-file.ts';

const DISK_SHIM = fileURLToPath(
  new URL('../../../../src/runner/environment/local/disk-faults.cjs', import.meta.url),
);
const NO_SHIM = "it is not a Node.js program, or has lost the runner's NODE_OPTIONS";
const CLOCK_MS = 1000;
/** How long the set-up of a node waits for the node before it, which may not listen until it has peers. */
const LISTEN_MS = 10_000;
const LISTEN_POLL_MS = 50;
/** The set-up time that is allowed for each node. The times add up, since the nodes are set up one after the other. */
const SET_UP_MS = 60_000 + LISTEN_MS;

/** Processes of this computer, in network namespaces or behind proxies. Call {@link Environment.start} next. */
export async function createLocalEnvironment(
  options: EnvironmentOptions,
  why = 'as asked',
  choice: NetworkChoice = 'proxies',
  findsLibfaketime: () => Promise<boolean> = hasLibfaketime,
): Promise<Environment> {
  const { system, firstPort } = options;
  await checkRequirements(LOCAL_SHELL, system.requires);
  const name = process.geteuid?.() === 0 ? system.user : undefined;
  const user = name === undefined ? undefined : await lookUpUser(LOCAL_SHELL, name);
  const folders = await NodeFolders.create(options, user);
  const nodes = new Map<string, LocalNode>();
  const pidsOf = (id: string): readonly number[] => nodes.get(id)?.process.pids() ?? [];
  let network: LocalNetwork | undefined;
  try {
    const networkOptions = { system, firstPort, scratch: folders.scratch, pidsOf };
    const { kind, obstacle, ...chosen } = await createNetwork(choice, networkOptions, options.nodes);
    network = chosen.network;
    const modules = [CLOCK_SHIM, ...network.preloads, DISK_SHIM];
    const share = async (file: string): Promise<string> =>
      user === undefined ? file : await folders.share(file);
    const preloads = await Promise.all(modules.map(share));
    const wallClockShim =
      needsLibfaketime(options) && !(await findsLibfaketime()) ? await share(WALL_CLOCK_SHIM) : undefined;
    const reasons = obstacle === undefined ? why : `${why}; ${obstacle}`;
    const processes = options.nodes.length === 1 ? '1 process' : `${options.nodes.length} processes`;
    const description = `local: ${processes} on this computer ${kind}, ${reasons}`;
    return new LocalEnvironment(options, {
      description,
      network,
      folders,
      user,
      preloads,
      wallClockShim,
      nodes,
    });
  } catch (error) {
    await network?.stop();
    await folders.remove();
    throw error;
  }
}

function needsLibfaketime({ system, facilities = [] }: EnvironmentOptions): boolean {
  return system.runtime !== 'node' && facilities.includes('clock');
}

interface LocalParts extends Pick<LocalCluster, 'network' | 'folders' | 'user' | 'preloads'> {
  readonly description: string;
  /** The path of the module that sets the wall clock. It is set if that module must replace libfaketime. */
  readonly wallClockShim: string | undefined;
  /** Empty; the environment fills it. */
  readonly nodes: Map<string, LocalNode>;
}

class LocalEnvironment extends BaseEnvironment<LocalNode> implements Environment, NodePool {
  readonly name = 'local';
  readonly description: string;
  readonly system: SystemUnderTest;
  readonly pool: NodePool = this;
  readonly traffic?: TrafficControl;
  readonly disks: NodeDisks;
  readonly cpu = new NodeCpus((node) => this.node(node).host, cgroupLimiter);
  readonly monotonic = new TimeNamespaces((node) => this.node(node).host, process.geteuid?.() === 0);
  /** Undefined for a system with `runtime: 'node'`, whose module sets both clocks. */
  readonly #wallClocks: NativeClocks | PreloadedClocks | undefined;
  readonly startTimeoutMs?: number;
  readonly #cluster: LocalCluster;
  protected readonly network: LocalNetwork;
  readonly #nodes: Map<string, LocalNode>;
  readonly #released = new Set<string>();
  readonly #strays = new StrayProcesses();
  #clockSequence = 0;

  constructor(options: EnvironmentOptions, { description, nodes, wallClockShim, ...parts }: LocalParts) {
    super();
    const { system, runId, nodes: peers } = options;
    this.description = description;
    this.system = system;
    this.network = parts.network;
    if (parts.network.traffic !== undefined) this.traffic = parts.network.traffic;
    if (system.setUp !== undefined) this.startTimeoutMs = peers.length * SET_UP_MS;
    this.#nodes = nodes;
    this.disks = new NodeDisks(options, (node) => this.node(node).diskHost);
    const access: ClockAccess = {
      host: (node) => this.node(node).host,
      listens: (node) => this.listens(node),
      relaunch: (node) => this.kill(node).then(() => this.restart(node)),
      askClock: (node) => askClock(system, this.network.address(node)),
    };
    const hasShim = system.runtime === 'node';
    if (wallClockShim === undefined)
      this.#wallClocks = hasShim ? undefined : new NativeClocks(options, access);
    else
      this.#wallClocks = new PreloadedClocks(options, {
        ...access,
        shim: wallClockShim,
        scratch: parts.folders.scratch,
        logFile: (node) => this.logFile(node),
        isAwake: (node) => this.node(node).process.running && !this.node(node).process.paused,
        servers: (node) => this.node(node).servers(),
      });
    const hooks: NodeHook[] = [clockHook(this.#wallClocks, this.monotonic)];
    this.#cluster = {
      ...parts,
      system,
      runId,
      hooks,
      hasShim,
      disks: this.disks,
      exits: this.exits,
      markAction: (argv) => {
        this.stopped.throwIfAborted();
        return this.#strays.mark(argv);
      },
      stopped: this.stopped,
    };
    for (const id of peers) nodes.set(id, new LocalNode(id, { peers }, this.#cluster));
  }

  get nodes(): readonly NodeAddress[] {
    return this.names.filter((id) => !this.#released.has(id)).map((id) => this.network.address(id));
  }

  get hasReplacedClocks(): boolean {
    return this.#wallClocks?.wasLoaded ?? true;
  }

  get partialClocks(): string | undefined {
    return this.#wallClocks instanceof PreloadedClocks ? this.#wallClocks.partialClocks : undefined;
  }

  get caveats(): readonly Caveat[] {
    return this.#wallClocks?.caveats ?? [];
  }

  get routes(): readonly Route[] {
    return this.network.routes ?? [];
  }

  get names(): readonly string[] {
    return [...this.#nodes.keys()];
  }

  protected async startNodes(): Promise<void> {
    this.#cluster.folders.removeAtExit();
    if (this.system.setUp === undefined) await Promise.all(this.names.map((node) => this.restart(node)));
    else
      for (const node of this.names) {
        await this.restart(node);
        if (node !== this.names.at(-1) && portsOf(this.system, node).length > 0)
          await this.#awaitListening(node);
      }
    await this.#wallClocks?.verify();
  }

  capability(fault: FaultClass, node?: string): Capability {
    if (fault === 'partition' || fault === 'one-way-partition') return this.network.capability;
    if (fault === 'pause' && process.platform === 'win32') {
      return { available: false, reason: `Windows has no SIGSTOP; ${WINDOWS_REMEDY}` };
    }
    if (fault !== 'clock-wall' && fault !== 'clock-monotonic') return { available: true };
    if (this.#wallClocks !== undefined) return this.#wallClocks.capability(fault, node);
    // A system with `runtime: 'node'` may still have a service in another language, such as its database.
    const hasShim = (id: string): boolean => this.node(id).hasLoadedShim;
    return node === undefined || hasShim(node) || !this.names.some(hasShim)
      ? { available: true }
      : { available: false, reason: `the clock of ${node} cannot be set: ${NO_SHIM}` };
  }

  async kill(node: string): Promise<void> {
    await this.node(node).kill('crash');
  }

  async shutDown(node: string, signal?: AbortSignal): Promise<Shutdown> {
    return await this.node(node).end(signal);
  }

  async restart(node: string): Promise<void> {
    await this.node(node).start();
  }

  async replace(node: string): Promise<void> {
    await this.node(node).end();
    await this.restart(node);
  }

  async pause(node: string): Promise<void> {
    await this.node(node).process.pause();
    this.#cluster.network.setPaused?.(node, true);
  }

  async resume(node: string): Promise<void> {
    this.node(node).process.resume();
    this.#cluster.network.setPaused?.(node, false);
  }

  async processes(node: string): Promise<ProcessCount | undefined> {
    return this.node(node).process.count();
  }

  async listens(node: string): Promise<boolean> {
    const { process } = this.node(node);
    if (portsOf(this.system, node).length === 0) return process.running;
    // If processes cannot be listed, a server may still be running unnoticed after its command has exited.
    const mayRun = process.running || process.count() === undefined;
    return mayRun && (await this.network.listens(node, 'first port'));
  }

  actions(node: string): NodeActions {
    return this.node(node).actions;
  }

  async bypasses(): Promise<readonly Bypass[]> {
    return await this.network.bypasses();
  }

  async probe(link: Link): Promise<boolean | undefined> {
    const target = this.node(link.to).process;
    if (!target.running || target.paused) return undefined;
    return await this.network.probe(link);
  }

  async add(node: string, through: readonly string[]): Promise<void> {
    const join = through.map((id) => this.node(id).id);
    const membership = { peers: [...join, node], join };
    if (this.#nodes.has(node)) {
      await this.empty(node);
      this.node(node).membership = membership;
    } else {
      await this.network.add([node]);
      this.#nodes.set(node, new LocalNode(node, membership, this.#cluster));
    }
    this.#released.delete(node);
    await this.restart(node);
  }

  async empty(node: string): Promise<WipeResult> {
    return await this.node(node).empty();
  }

  waits(node: string): boolean {
    return this.node(node).membership.join?.length === 0;
  }

  release(node: string): void {
    this.#released.add(this.node(node).id);
  }

  fate(node: string): Promise<ProcessStatus> {
    const { running: runs, exitCode } = this.node(node).process;
    return Promise.resolve({ runs, ...(exitCode === undefined ? {} : { exitCode }) });
  }

  peerAddress(node: string): string {
    return peerAddressOf(this.network.locate({ from: node, to: node }));
  }

  async setClock(node: string, setting: ClockSetting): Promise<void> {
    if (this.#wallClocks !== undefined) return await this.#wallClocks.set(node, setting);
    checkClockSetting(setting);
    const { clockFile, process } = this.node(node);
    const sinceMs = Date.now();
    this.#clockSequence += 1;
    await replaceFile(clockFile, shimSetting(setting, this.#clockSequence, sinceMs));
    if (!process.running || process.paused) return;
    await awaitSetting(() => this.readClock(node), setting, sinceMs, CLOCK_MS);
  }

  async resetClock(node: string): Promise<void> {
    await this.setClock(node, HOST_CLOCK);
  }

  async readClock(node: string): Promise<ClockReading> {
    if (this.#wallClocks !== undefined) return await this.#wallClocks.read(node);
    const ask = askClock(this.system, this.network.address(node));
    return await readShimmedClock(ask, () => readTakenSetting(this.node(node).clockFile));
  }

  async setDisk(node: string, fault: DiskFault | null): Promise<void> {
    const { diskFile } = this.node(node);
    if (fault === null) await rm(diskFile, { force: true });
    else await replaceFile(diskFile, JSON.stringify(fault));
  }

  logFile(node: string): string {
    return this.node(node).logFile;
  }

  protected async stopNodes(): Promise<void> {
    try {
      await this.cpu.stop();
      await Promise.all([this.#strays.kill(), ...[...this.#nodes.values()].map((node) => node.kill())]);
      for (const hook of this.#cluster.hooks.toReversed()) await hook.stop?.();
    } finally {
      await this.network.stop().finally(() => this.disks.remove().then(() => this.#cluster.folders.remove()));
    }
  }

  async #awaitListening(node: string): Promise<void> {
    const signal = this.stopped;
    const { process } = this.node(node);
    await poll(
      // The error for a node that listens at the wrong address is ignored here, because the run reports it later.
      () => !process.running || this.network.listens(node, 'any port').catch(() => true),
      { timeoutMs: LISTEN_MS, intervalMs: LISTEN_POLL_MS, signal },
    );
  }

  protected findNode(id: string): LocalNode | undefined {
    return this.#nodes.get(id);
  }
}
