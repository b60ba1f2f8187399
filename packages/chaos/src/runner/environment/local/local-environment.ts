// Runs each node as a tree of processes on this computer. The nodes reach each other through a
// `LocalNetwork`, made of network namespaces or of proxies, in which links are cut. Signals kill and
// pause a node. A preloaded module sets the clocks of a system with `runtime: 'node'`. Other systems get
// libfaketime or, where that is missing, `PreloadedClocks`.
import { rm } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';

import { poll } from '../../../util/retry.ts';
import { BaseEnvironment } from '../base-environment.ts';
import { checkRequirements } from '../check-requirements.ts';
import { askClock, CLOCK_SHIM, WALL_CLOCK_SHIM } from '../controls/clock/clock-control.ts';
import { hasLibfaketime, NativeClocks } from '../controls/clock/native-clocks.ts';
import { TimeNamespaces } from '../controls/clock/time-namespaces.ts';
import { cgroupLimiter } from '../controls/cpu/cgroup-limiter.ts';
import { NodeCpus } from '../controls/cpu/node-cpus.ts';
import { NodeDisks } from '../controls/disk/node-disks.ts';
import type {
  Bypass,
  Capability,
  Caveat,
  DiskFault,
  Environment,
  EnvironmentOptions,
  Link,
  NodeAddress,
  NodePool,
  ProcessStatus,
  Route,
  WipeResult,
} from '../environment.ts';
import type { TrafficControl } from '../controls/network/traffic.ts';
import { peerAddressOf, portsOf } from '../node-context.ts';
import { canPause } from '../process/can-pause.ts';
import { StrayProcesses } from '../process/stray-processes.ts';
import { LOCAL_SHELL } from '../shell.ts';
import { lookUpUser } from '../system-user.ts';
import type { NodeActions, SystemUnderTest, VersionIndex } from '../system.ts';
import { NodeVersions, requireVersionsAs } from '../versions.ts';
import { clockHook, type LocalClocks } from './clock-hook.ts';
import { createNetwork, type NetworkChoice } from './create-network.ts';
import type { LocalNetwork } from './local-network.ts';
import { LocalNode, type LocalCluster } from './local-node.ts';
import { NodeFolders } from './node-folders.ts';
import type { NodeHook } from './node-hook.ts';
import { PreloadedClocks } from './preloaded-clocks.ts';
import { replaceFile } from './replace-file.ts';
import { ShimmedClocks } from './shimmed-clocks.ts';

const DISK_SHIM = fileURLToPath(
  new URL('../../../../src/runner/environment/local/disk-faults.cjs', import.meta.url),
);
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
  requireVersionsAs('command', system, options.nodes);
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
  protected readonly clocks: LocalClocks;
  protected override readonly pauses: Capability = canPause();
  readonly startTimeoutMs?: number;
  readonly #cluster: LocalCluster;
  protected readonly network: LocalNetwork;
  readonly #nodes: Map<string, LocalNode>;
  readonly #released = new Set<string>();
  readonly #strays = new StrayProcesses();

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
    this.clocks = this.#chooseClocks(options, wallClockShim, parts.folders.scratch);
    const hooks: NodeHook[] = [
      clockHook(this.clocks, this.monotonic),
      { variables: ({ host }, own) => this.sdkOutput.variablesOf(host.id, own) },
    ];
    this.#cluster = {
      ...parts,
      system,
      versions: new NodeVersions(system),
      runId,
      hooks,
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
    return this.clocks.wasLoaded;
  }

  get partialClocks(): string | undefined {
    return this.clocks instanceof PreloadedClocks ? this.clocks.partialClocks : undefined;
  }

  get caveats(): readonly Caveat[] {
    return this.clocks.caveats;
  }

  get routes(): readonly Route[] {
    return this.network.routes ?? [];
  }

  get names(): readonly string[] {
    return [...this.#nodes.keys()];
  }

  protected async startNodes(): Promise<void> {
    this.#cluster.folders.removeAtExit();
    for (const node of this.#nodes.values()) await node.checkVersions();
    await this.sdkOutput.open();
    if (this.system.setUp === undefined) await Promise.all(this.names.map((node) => this.restart(node)));
    else
      for (const node of this.names) {
        await this.restart(node);
        if (node !== this.names.at(-1) && portsOf(this.system, node).length > 0)
          await this.#awaitListening(node);
      }
    if ('verify' in this.clocks) await this.clocks.verify();
  }

  async replace(node: string): Promise<void> {
    await this.shutDown(node);
    await this.restart(node);
  }

  async setVersion(node: string, index: VersionIndex): Promise<void> {
    this.#cluster.versions.set(this.node(node).id, index);
    if (this.clocks instanceof NativeClocks) await this.clocks.forget(node);
  }

  actions(node: string): NodeActions {
    return this.node(node).actions;
  }

  async bypasses(): Promise<readonly Bypass[]> {
    return await this.network.bypasses();
  }

  async probe(link: Link): Promise<boolean | undefined> {
    return this.node(link.to).isAwake ? await this.network.probe(link) : undefined;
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

  async setDisk(node: string, fault: DiskFault | null): Promise<void> {
    const { diskFile } = this.node(node);
    if (fault === null) await rm(diskFile, { force: true });
    else await replaceFile(diskFile, JSON.stringify(fault));
  }

  protected async stopNodes(): Promise<void> {
    try {
      await this.cpu.stop();
      await Promise.all([this.#strays.kill(), ...[...this.#nodes.values()].map((node) => node.remove())]);
      for (const hook of this.#cluster.hooks.toReversed()) await hook.stop?.();
    } finally {
      await this.network.stop().finally(() => this.disks.remove().then(() => this.#cluster.folders.remove()));
    }
  }

  #chooseClocks(options: EnvironmentOptions, shim: string | undefined, scratch: string): LocalClocks {
    const access = {
      host: (node: string) => this.node(node).host,
      listens: (node: string) => this.listens(node),
      relaunch: (node: string) => this.relaunch(node),
      askClock: (node: string) => askClock(options.system, this.network.address(node)),
      clockFile: (node: string) => this.node(node).clockFile,
      logFile: (node: string) => this.logFile(node),
      isAwake: (node: string) => this.node(node).isAwake,
      servers: (node: string) => this.node(node).servers(),
    };
    if (options.system.runtime === 'node') return new ShimmedClocks(access);
    if (shim === undefined) return new NativeClocks(options, access);
    return new PreloadedClocks(options, { ...access, shim, scratch });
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
