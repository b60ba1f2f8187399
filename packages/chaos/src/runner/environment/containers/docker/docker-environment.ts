// Runs each node in a container of the image that the system's `container` names or describes. The
// runner creates the containers and their networks, and labels them so that none outlives the run. An
// agent inside each container pauses its processes and sets its clocks; packet filters cut links.
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { isAbsolute, join } from 'node:path';

import { ChaosError } from '../../../../errors.ts';
import { poll } from '../../../../util/retry.ts';
import { BaseEnvironment } from '../../base-environment.ts';
import { knownNode } from '../../known-node.ts';
import { removeAtExit } from '../../process/cleanup/remove-at-exit.ts';
import type { TemporaryFolder } from '../../process/cleanup/temporary-folder.ts';
import { readNodeClock } from '../../controls/clock/clock-control.ts';
import { containerLimiter } from '../../controls/cpu/container-limiter.ts';
import { NodeCpus } from '../../controls/cpu/node-cpus.ts';
import { NodeDisks } from '../../controls/disk/node-disks.ts';
import type {
  Bypass,
  Environment,
  EnvironmentOptions,
  Link,
  NodeAddress,
  NodePool,
  ProcessStatus,
  Route,
  WipeResult,
} from '../../environment.ts';
import { freePorts } from '../../free-ports.ts';
import type { PacketNetwork } from '../../controls/network/packet-network.ts';
import type { TrafficControl } from '../../controls/network/traffic.ts';
import type { ContainerSpec, NodeActions, NodeCommand, SystemUnderTest, VersionIndex } from '../../system.ts';
import { versionsOf } from '../../versions.ts';
import { checkEngine, mountObstacle } from './check-engine.ts';
import { stageClockFiles } from './clock-files.ts';
import { ContainerClocks } from './container-clocks.ts';
import { diskObstacle } from './container-disks.ts';
import { ContainerNetwork } from './container-network.ts';
import { ContainerNode } from './container-node.ts';
import { engineVersion, isPodman } from './docker-cli.ts';
import { loggingFor, type Logging } from './logging.ts';
import { prepareImage, releaseImage } from './image.ts';
import { removeLeftovers, removeRun } from './labels.ts';
import { networkNames } from './networks.ts';
import { slotAt, type ClusterConfig, type NodeSlot } from './node-slot.ts';
import { openForContainers } from './sdk-mount.ts';
import { pullVersionImages } from './version-images.ts';

/**
 * A busy engine answers slowly. If the environment was chosen by `auto`, a check with a shorter timeout has already
 * been made.
 */
const ENGINE_MS = 30_000;
const START_MS = 15_000;
const POLL_MS = 100;

/**
 * Runs the nodes in containers on two networks. An internal network connects the nodes, and packet filters cut links in
 * it. On the other network, clients on this computer reach the nodes. Throws `environment_unavailable` if there is no
 * engine or no image, or if this process cannot reach the engine's containers.
 */
export async function createDockerEnvironment(
  options: EnvironmentOptions,
  why = 'as asked',
): Promise<Environment> {
  const { system } = options;
  if (system.container === undefined) {
    throw new ChaosError('environment_unavailable', `${system.name} has no \`container\` specification`);
  }
  const version = await engineVersion(ENGINE_MS);
  await pullVersionImages(options);
  const image = await prepareImage(system.container.image, options.signal);
  try {
    // An engine in a virtual machine frees a port late, so the check gets an extra port of its own.
    const ports = await freePorts(options.nodes.length + 1, [], options.firstPort);
    await checkEngine(image, ports.pop() as number);
    await checkFolder(image, system.container);
    const noDisks = options.facilities?.includes('disk') ? await diskObstacle(image) : undefined;
    const engine = (await isPodman()) ? 'Podman' : 'Docker';
    const description = `docker: ${options.nodes.length} containers of ${engine} ${version}, ${why}`;
    return new DockerEnvironment({
      ...options,
      spec: system.container,
      image,
      ports,
      description,
      noDisks,
      engine,
      logging: loggingFor(version),
    });
  } catch (error) {
    if ('dockerfile' in system.container.image) await releaseImage(image);
    throw error;
  }
}

async function checkFolder(image: string, { folder }: ContainerSpec): Promise<void> {
  // Skip the check unless this is an existing folder. A test may name a volume instead, or create the folder later.
  if (folder === undefined || !isAbsolute(folder.here) || !existsSync(folder.here)) return;
  const obstacle = await mountObstacle(image, folder.here);
  if (obstacle === undefined) return;
  const message = `the folder ${folder.here} must be shared with the engine at the same path (${obstacle})`;
  throw new ChaosError('environment_unavailable', message);
}

interface DockerOptions extends EnvironmentOptions {
  readonly spec: ContainerSpec;
  readonly image: string;
  readonly logging: Logging;
  readonly engine: 'Docker' | 'Podman';
  /** Host ports, one for each node. */
  readonly ports: readonly number[];
  readonly description: string;
  /** Why the engine cannot use disks of this computer. */
  readonly noDisks: string | undefined;
}

class DockerEnvironment extends BaseEnvironment<ContainerNode> implements Environment, NodePool {
  readonly name = 'docker';
  readonly description: string;
  readonly system: SystemUnderTest;
  readonly pool: NodePool = this;
  readonly traffic: TrafficControl;
  readonly disks: NodeDisks;
  readonly cpu = new NodeCpus(
    (node) => this.node(node).host,
    containerLimiter((node) => this.node(node).name),
  );
  protected readonly network: PacketNetwork;
  protected readonly clocks: ContainerClocks;
  readonly #options: DockerOptions;
  readonly #networks: ContainerNetwork;
  #cancelCleanup: () => void = () => undefined;
  readonly #released = new Set<string>();
  readonly #waiting = new Set<string>();
  readonly #clusterConfigs = new Map<string, ClusterConfig>();
  #slots: readonly NodeSlot[];
  #nodes: readonly ContainerNode[] = [];
  #clockFolder: TemporaryFolder | undefined;
  #logClock: (() => number) | undefined;

  constructor(options: DockerOptions) {
    super();
    this.description = options.description;
    this.system = options.system;
    this.#options = options;
    this.#slots = options.nodes.map((id, index) => slotAt(id, index, options.ports[index] as number));
    this.#networks = new ContainerNetwork(options.spec.clientPort, () => this.#nodes);
    this.network = this.#networks.packets;
    this.traffic = this.network.traffic;
    this.disks = new NodeDisks(options, (node) => this.node(node).diskHost, options.noDisks);
    this.clocks = new ContainerClocks(options.system, options.spec, {
      node: (id) => this.node(id),
      askClock: (id) => readNodeClock(this.system, this.#slot(id).clientUrl),
    });
  }

  get nodes(): readonly NodeAddress[] {
    return this.#slots
      .filter(({ id }) => !this.#released.has(id))
      .map(({ id, clientUrl }) => ({ id, clientUrl }));
  }

  get routes(): readonly Route[] {
    if (this.#nodes.length === 0) return [];
    const { clientPort: port } = this.#options.spec;
    return this.#slots.map((slot) => ({
      node: slot.id,
      address: this.#addressOf(slot),
      names: [slot.id],
      port,
      protocol: 'tcp',
      published: slot.hostPort,
    }));
  }

  get names(): readonly string[] {
    return this.#slots.map(({ id }) => id);
  }

  protected async startNodes(): Promise<void> {
    await removeLeftovers();
    this.#cancelCleanup = removeAtExit({ kind: 'containers', runId: this.#options.runId });
    await this.#create();
    await Promise.all(this.#nodes.map((node) => node.restart(false)));
    await this.network.attach(this.#nodes.map(({ host }) => host));
    await this.clocks.verify(this.#nodes, (node) => this.#awaitStart(node));
  }

  async #awaitStart(node: ContainerNode): Promise<void> {
    const { startTimeoutMs: timeoutMs = START_MS, signal } = this.#options;
    const isOver = async (): Promise<boolean> =>
      signal?.aborted === true || !node.running || (await this.listens(node.id));
    await poll(isOver, { timeoutMs, intervalMs: POLL_MS });
  }

  get hasReplacedClocks(): boolean {
    return this.clocks.capability('clock-wall').available;
  }

  async replace(node: string): Promise<void> {
    await this.withNode(node, async (container) => {
      const { peers, join } = this.#clusterConfigs.get(node) as ClusterConfig;
      await container.replace(this.#command(this.#slot(node), peers, join));
    });
  }

  async setVersion(node: string, index: VersionIndex): Promise<void> {
    await this.withNode(node, (container) => container.setImage(this.#imageOf(node, index)));
  }

  #imageOf(node: string, index: VersionIndex): string {
    return versionsOf(this.system, node)?.[index].image ?? this.#options.image;
  }

  actions(node: string): NodeActions {
    return this.node(node).actions;
  }

  /** The packet filters leave no bypass; see `container-network.ts`. */
  bypasses(): Promise<readonly Bypass[]> {
    return Promise.resolve([]);
  }

  async probe({ from, to }: Link): Promise<boolean | undefined> {
    if (!this.node(from).running || !this.node(to).isResponsive) return undefined;
    return await this.network.probe({ from, to });
  }

  async add(node: string, join: readonly string[]): Promise<void> {
    const known = this.#slots.find(({ id }) => id === node);
    const slot = known ?? (await this.#makeSlot(node));
    const members = join.map((id) => this.#slot(id));
    const command = this.#command(slot, [...members, slot], members);
    if (known === undefined) {
      const container = this.#container(slot, command);
      this.#slots = [...this.#slots, slot];
      this.#nodes = [...this.#nodes, container];
      await container.create();
    } else await this.node(node).renew(command);
    this.#released.delete(node);
    if (join.length === 0) this.#waiting.add(node);
    else this.#waiting.delete(node);
    await this.node(node).restart();
  }

  async empty(node: string): Promise<WipeResult> {
    return await this.node(node).empty();
  }

  waits(node: string): boolean {
    return this.#waiting.has(node);
  }

  release(node: string): void {
    this.#released.add(this.#slot(node).id);
  }

  async fate(node: string): Promise<ProcessStatus> {
    return await this.node(node).status();
  }

  peerAddress(node: string): string {
    return `${this.#addressOf(this.#slot(node))}:${this.#options.spec.peerPort}`;
  }

  stampLogs(now: () => number): void {
    this.#logClock = now;
  }

  async readLog(node: string): Promise<string> {
    return await this.node(node).readLog();
  }

  protected async stopNodes(): Promise<void> {
    await this.cpu.stop();
    // A paused container ends at once when it is killed; nothing has to be undone first.
    await Promise.all(this.#nodes.map((node) => node.kill().catch(() => undefined)));
    await this.network.clear();
    await Promise.all(this.#nodes.map((node) => node.saveLogs().catch(() => undefined)));
    await removeRun(this.#options.runId).finally(() => this.disks.remove());
    // The run must not release an image that the test has named.
    if ('dockerfile' in this.#options.spec.image) await releaseImage(this.#options.image);
    await this.#clockFolder?.remove();
    this.#cancelCleanup();
  }

  async #create(): Promise<void> {
    const { runId, directory } = this.#options;
    await mkdir(join(directory, 'logs'), { recursive: true });
    await this.#networks.create(runId);
    await openForContainers(this.sdkOutput, this.#options.image, directory);
    this.#clockFolder = await stageClockFiles(directory);
    const slots = (this.#slots = this.#slots.map((slot) => this.#withDirectAddress(slot)));
    this.#nodes = slots.map((slot) => this.#container(slot, this.#command(slot, slots)));
    await Promise.all(this.#nodes.map((node) => node.create()));
  }

  async #makeSlot(id: string): Promise<NodeSlot> {
    const taken = this.#slots.map(({ hostPort }) => hostPort);
    const [port] = await freePorts(1, taken, this.#options.firstPort);
    return this.#withDirectAddress(slotAt(id, this.#slots.length, port as number));
  }

  /** Always false with Podman, which refuses to remove a container while another container uses its network. */
  get #keepsNetwork(): boolean {
    return this.#options.spec.keepsNetwork === true && this.#options.engine === 'Docker';
  }

  #withDirectAddress(slot: NodeSlot): NodeSlot {
    const { spec, facilities = [] } = this.#options;
    // Faults on the clients' links act on the published ports, so with such faults clients must not use direct
    // addresses.
    if (!this.#keepsNetwork || facilities.includes('clients')) return slot;
    const directAddress = this.#networks.directAddress(slot.number);
    if (directAddress === undefined) return slot;
    return { ...slot, directAddress, clientUrl: `http://${directAddress}:${spec.clientPort}` };
  }

  /** A node's address in the peer network. */
  #addressOf({ number }: NodeSlot): string {
    return this.#networks.address(number);
  }

  /** `join`: the members through which the node joins, unless it is a founding member. */
  #command(slot: NodeSlot, peers: readonly NodeSlot[], join?: readonly NodeSlot[]): NodeCommand {
    const { runId, spec } = this.#options;
    const { clientPort, peerPort, dataDir } = spec;
    this.#clusterConfigs.set(slot.id, { peers, join });
    const find = (peer: NodeSlot): string => `${this.#addressOf(peer)}:${peerPort}`;
    return spec.command({
      id: slot.id,
      clusterId: runId,
      listenClients: `0.0.0.0:${clientPort}`,
      listenPeers: `0.0.0.0:${peerPort}`,
      clientUrl: slot.clientUrl,
      peers: new Map(peers.map((peer) => [peer.id, find(peer)])),
      ...(join === undefined ? {} : { join: join.map(find) }),
      dataDir,
    });
  }

  #container(slot: NodeSlot, command: NodeCommand): ContainerNode {
    if (this.#clockFolder === undefined) throw new Error('the environment has not been started');
    const { runId, spec, directory } = this.#options;
    const { id, hostPort, directAddress } = slot;
    const others = this.#slots.filter((other) => other.id !== id);
    return new ContainerNode({
      stop: this.system,
      id,
      runId,
      hostPort,
      directAddress,
      hasInfraContainer: this.#keepsNetwork,
      command,
      image: this.#imageOf(id, 0),
      needsVolume: versionsOf(this.system, id) !== undefined,
      spec,
      isPodman: this.#options.engine === 'Podman',
      logging: this.#options.logging,
      clockFolder: this.#clockFolder.path,
      hasRenamedLibrary: this.#nodes.some((node) => node.hasRenamedLibrary),
      address: this.#addressOf(slot),
      hosts: new Map(others.map((other) => [other.id, this.#addressOf(other)])),
      networks: networkNames(runId),
      packets: this.network,
      disks: this.disks,
      exits: this.exits,
      sdkOutput: this.sdkOutput,
      clock: this.clocks.files,
      logFile: join(directory, 'logs', `${id}.log`),
      logClock: () => this.#logClock,
    });
  }

  protected override async withNode<Result>(
    id: string,
    act: (node: ContainerNode) => Promise<Result>,
  ): Promise<Result> {
    const node = this.node(id);
    return await node.container.enqueue(() => act(node));
  }

  #slot(id: string): NodeSlot {
    return knownNode(
      id,
      this.#slots.find((slot) => slot.id === id),
    );
  }

  protected findNode(id: string): ContainerNode | undefined {
    return this.#nodes.find((node) => node.id === id);
  }
}
