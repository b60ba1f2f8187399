// This environment tests a user's compose file, and the user need not change that file. The images may have no shell or
// tools, so every fault must act from outside the containers. The user's own project may be running on the same
// container engine (Docker or Podman) with real data, so a run works on a private copy.
//
// The model is the parsed compose file, of which the runner makes a modified copy for Compose to start. A node is a
// service that clients may connect to and that faults may target. A set-up service runs once, for example to migrate a
// database. A holder is an idle container that owns the network namespace of a service, so that addresses and packet
// filters survive restarts.
//
// Three invariants hold. A run starts with new volumes and writes to none of the user's files. A service reaches
// nothing outside the run unless it is listed in `allowOutside`. Every container, network and named volume of a run
// carries the run's label, and is removed by that label.
//
// Start with this file, which implements `Environment`, and with `compose-project.ts`, which prepares, starts and
// removes the copy. Then read the folders in this order:
//
// - `model`: `read-model.ts` reads the files and rejects invalid ones, through `compose-cli.ts`, which runs Compose.
//   `split-replicas.ts` makes each replica a service of its own.
// - `isolation`: `isolate-services.ts` refuses services that cannot be isolated, such as those on the host's network.
//   `withhold-access.ts` removes privileges and devices, `egress-filter.ts` blocks connections to the outside, and
//   `find-differences.ts` reports unknown or ignored fields.
// - `images`: `prepare-images.ts` builds or pulls the images. `plan-builds.ts` gives the builds private tags, and
//   orders those that depend on each other. `service-versions.ts` handles the two versions of an upgrade.
// - `storage`: `isolate-mounts.ts` replaces writable mounts by copies. `folder-contents.ts` decides which files are
//   old data and must not be copied, and `folder-volumes.ts` copies the rest and sets their owner. `own-volumes.ts`
//   selects the volumes that disk faults act on, and `sdk-mounts.ts` adds the mounts for Antithesis' SDKs.
// - `network`: `create-networks.ts` creates the subnets, `network-holders.ts` the holders, and `choose-ports.ts` the
//   published ports. `service-names.ts` keeps the user's host names resolvable, and `node-addresses.ts` moves a node
//   to a new address.
// - `startup`: `check-engine-access.ts` detects that the runner cannot reach the engine's published ports or share
//   files with it, as can happen in a dev container. `await-start.ts` reports a node that exits or never listens.
//   `guessed-ports.ts` handles a port that the runner has guessed from the image's `EXPOSE`, and gives up waiting if
//   the service never listens on it. `one-shot-services.ts` recognizes set-up services and waits for them to finish.
// - `nodes`: `compose-node.ts` kills, pauses and restarts one container. `restarts.ts` makes a restart wait for the
//   node's dependencies, and `service-exits.ts` reports the exits of services that are not nodes.
import { mkdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';

import { ChaosError, messageOf } from '../../../../errors.ts';
import { parseDefinition } from '../../../../util/parse-definition.ts';
import { warn } from '../../../../util/unknown-names.ts';
import { BaseEnvironment } from '../../base-environment.ts';
import { noClocks, type NodeClocks } from '../../controls/clock/node-clocks.ts';
import { containerLimiter } from '../../controls/cpu/container-limiter.ts';
import { NodeCpus } from '../../controls/cpu/node-cpus.ts';
import { NodeDisks, type DiskHost } from '../../controls/disk/node-disks.ts';
import { PacketNetwork } from '../../controls/network/packet-network.ts';
import type { TrafficControl } from '../../controls/network/traffic.ts';
import type {
  AddressChange,
  Bypass,
  Caveat,
  Environment,
  Link,
  NodeAddress,
  NodeExit,
  Route,
  Shutdown,
} from '../../environment.ts';
import { Outages } from '../../process/exits/outages.ts';
import { runIn, type Shell } from '../../shell.ts';
import type { NodeActions, SystemUnderTest, VersionIndex } from '../../system.ts';
import { containerState, isStopped } from '../container-state.ts';
import { docker, engineVersion, isPodman } from '../docker/docker-cli.ts';
import { saveLogs } from '../docker/save-logs.ts';
import { composeSchema, type ComposeOptions } from './compose-options.ts';
import { ComposeProject } from './compose-project.ts';
import { deriveSystem } from './derive-system.ts';
import type { Mount, ServiceContainer } from './model/compose-model.ts';
import { nodeDependencies, type Condition } from './model/node-dependencies.ts';
import { hasProxyImage } from './model/proxy-images.ts';
import { choosePorts, type NodePorts } from './network/choose-ports.ts';
import { NodeAddresses } from './network/node-addresses.ts';
import { nodeRoutes, replaceRoutes } from './network/node-routes.ts';
import type { ComposeNode } from './nodes/compose-node.ts';
import { createNode } from './nodes/create-node.ts';
import { passesHealthCheck } from './nodes/health-check.ts';
import { readServiceLog } from './nodes/read-service-log.ts';
import { Restarts } from './nodes/restarts.ts';
import { watchServiceExits } from './nodes/service-exits.ts';
import { awaitNodes, awaitSetUps, findFinishedJobs } from './startup/await-services.ts';
import { findFailure } from './startup/await-start.ts';
import { expectLocalEngine } from './startup/check-engine-access.ts';
import { describeLateExits } from './startup/one-shot-services.ts';
import { diskHostOf } from './storage/disk-host.ts';
import {
  caveatOfNoVolume,
  copyVolumes,
  findSharedVolume,
  moveToDisk,
  ownVolumes,
} from './storage/own-volumes.ts';
import { mountSdkOutput } from './storage/sdk-mounts.ts';

const ENGINE_MS = 30_000;
const NO_CLOCKS = 'the clocks of a compose service cannot be set from outside';

/**
 * Runs the services of a compose file beside whatever else the engine runs, and injects faults from outside their containers.
 * Builds or pulls the images; starts nothing yet.
 */
export async function createComposeEnvironment(options: ComposeOptions): Promise<Environment> {
  const { compose, nodes, allowOutside, setUpServices } = parseDefinition('compose', composeSchema, options);
  const files = [compose].flat();
  const [version, usesPodman] = await Promise.all([
    engineVersion(ENGINE_MS),
    isPodman(),
    expectLocalEngine(),
  ]);
  const engine = { isPodman: usesPodman, engineVersion: version };
  const project = await ComposeProject.load({ ...options, ...engine, files, allowOutside, setUpServices });
  const ports = await choosePorts(project, options).catch(async (error: unknown) => {
    await project.remove();
    throw error;
  });
  const portless = project.nodes.filter((id) => ports.get(id)?.named.length === 0);
  if (portless.length > 0)
    project.notes.push(`no client can reach ${portless.join(', ')}, because no port is declared or exposed`);
  const derived = deriveSystem(
    files[0] ?? '',
    [...ports.values()].find(({ named }) => named.length > 0)?.named ?? [],
  );
  const { system: given = derived } = options;
  const system = given.ports === undefined ? { ...given, ports: derived.ports ?? {} } : given;
  const description = `compose: ${nodes.length} services of ${files.join(', ')} in ${engine.isPodman ? 'Podman' : 'Docker'} ${version}`;
  return new ComposeEnvironment({
    ...options,
    ...engine,
    nodes: project.nodes,
    areNodesGuessed: nodes.length === 0,
    system,
    project,
    ports,
    description,
  });
}

interface Parts extends ComposeOptions {
  readonly system: SystemUnderTest;
  readonly isPodman: boolean;
  readonly areNodesGuessed: boolean;
  readonly project: ComposeProject;
  readonly ports: ReadonlyMap<string, NodePorts>;
  readonly description: string;
}

class ComposeEnvironment extends BaseEnvironment<ComposeNode> implements Environment {
  readonly name = 'compose';
  readonly description: string;
  /** Services wait for each other's health checks. */
  readonly startTimeoutMs = 600_000;
  readonly system: SystemUnderTest;
  readonly traffic: TrafficControl;
  readonly cpu = new NodeCpus(
    (node) => this.node(node).host,
    containerLimiter((node) => this.node(node).container.name),
  );
  readonly disks: NodeDisks;
  readonly hostPorts: ComposeProject['hostPorts'];
  doubts: readonly string[] = [];
  /**
   * Reports no bypasses, because the cuts cover every address of every node. It is left undefined if a service that is
   * not a node is running, since that service might relay the nodes' messages.
   */
  bypasses?: () => Promise<readonly Bypass[]>;
  routes: readonly Route[] = [];
  /** Undefined with Podman, where it has not been shown that published ports follow a container to a new address. */
  readonly changeAddress?: (node: string) => Promise<AddressChange>;
  readonly #addresses: NodeAddresses;
  readonly #outages = new Outages();
  readonly #restarts = new Restarts(this.#outages, (node) => this.#dependenciesOf(node));
  readonly #volumes: Map<string, readonly Mount[]>;
  /** The ports of each node. Nodes that turn out to be one-time jobs are removed from this map during the start. */
  readonly #ports: Map<string, NodePorts>;
  readonly #parts: Parts;
  readonly #project: ComposeProject;
  protected readonly network = new PacketNetwork();
  protected readonly clocks: NodeClocks = noClocks(NO_CLOCKS);
  /** Keyed by text, so that each caveat is reported once. */
  readonly #caveats = new Map<string, Caveat>();
  otherServices: readonly string[] = [];
  #reportLastExits = (): Promise<void> => Promise.resolve();
  #nodes: readonly ComposeNode[] = [];
  /** The containers that were running when the start had completed. */
  #running: readonly ServiceContainer[] = [];
  #logClock: (() => number) | undefined;

  constructor(parts: Parts) {
    super();
    this.description = [parts.description, ...parts.project.notes].join('; ');
    this.system = parts.system;
    this.traffic = this.network.traffic;
    this.hostPorts = parts.project.hostPorts;
    this.#parts = parts;
    this.#project = parts.project;
    this.#ports = new Map(parts.ports);
    this.#addresses = new NodeAddresses(parts.project.model);
    if (!parts.isPodman) this.changeAddress = (node) => this.#changeAddress(node);
    this.#volumes = new Map(parts.nodes.map((id) => [id, ownVolumes(parts.project, id, parts.nodes)]));
    const bare = parts.nodes.filter((id) => this.#volumes.get(id)?.length === 0);
    const obstacle =
      bare.length === parts.nodes.length ? `the service ${bare[0]} has no volume of its own` : undefined;
    if (obstacle === undefined && bare.length > 0 && parts.facilities?.includes('disk') === true)
      this.description += `; disk faults do not affect the files of ${bare.join(', ')}, because these are not in a volume of their own`;
    this.disks = new NodeDisks(parts, (node) => this.#diskHost(node), obstacle);
  }

  get nodes(): readonly NodeAddress[] {
    return [...this.#ports].map(([id, { named, all }]) => {
      const { service } = this.#project.replicaOf(id);
      const [peerHost] = this.#addresses.of(id);
      return {
        id,
        clientUrl: `http://127.0.0.1:${all[0]?.published}`,
        ports: Object.fromEntries(named.map(({ name, published }) => [name, published])),
        dependsOn: [...this.#dependenciesOf(id).keys()],
        ...(this.#volumes.get(id)?.length === 0 && { isStateless: true }),
        ...(hasProxyImage(this.#project.declarationOf(id)) && { isProxy: true }),
        ...(peerHost === undefined ? {} : { peerHost }),
        ...(service === id ? {} : { service }),
      };
    });
  }

  get fixedAddresses(): string[] {
    return [...this.#ports.keys()].filter((id) =>
      Object.values(this.#project.declarationOf(id).networks ?? {}).some((one) => one?.ipv4_address),
    );
  }

  get caveats(): Caveat[] {
    return [...this.#caveats.values()];
  }

  override async start(): Promise<void> {
    try {
      await super.start();
    } catch (cause) {
      const notes = [
        ...this.#project.notes.filter((note) => note.includes('mounts')),
        ...this.#caveats.keys(),
      ];
      if (!(cause instanceof ChaosError) || notes.length === 0) throw cause;
      throw new ChaosError(cause.code, `${cause.message}\nIn a run, ${notes.join('; ')}.`, { cause });
    }
  }

  override watchExits(listener: (exit: NodeExit) => void): void {
    super.watchExits((exit) => listener(exit.isOfOtherService === true ? exit : this.#outages.explain(exit)));
  }

  // The faults on processes also involve `#restarts`, because the restart of one node may wait for another.
  override async kill(node: string): Promise<void> {
    this.#restarts.takeDown(this.node(node).id);
    await this.disks.thaw(node);
    await super.kill(node);
  }

  override async shutDown(node: string, signal?: AbortSignal): Promise<Shutdown> {
    this.#restarts.takeDown(this.node(node).id);
    return await super.shutDown(node, signal);
  }

  override async restart(node: string): Promise<void> {
    this.sdkOutput.setAside(node);
    await this.#restarts.restart(this.node(node));
  }

  override async pause(node: string): Promise<void> {
    await this.#restarts.pause(this.node(node));
  }

  override async resume(node: string): Promise<void> {
    await this.#restarts.resume(this.node(node));
  }

  async setVersion(id: string, index: VersionIndex): Promise<void> {
    const former = this.node(id);
    await former.close();
    await saveLogs(former.container.name, this.logFile(id), { now: this.#logClock });
    await this.#project.recreate(id, former.container.name, index);
    const caveat = caveatOfNoVolume(this.#project.replicaOf(id).service);
    if (this.#volumes.get(id)?.length === 0) this.#caveats.set(caveat.text, caveat);
    const [containers, holders] = await Promise.all([this.#project.containers(), this.#project.holders()]);
    const node = await this.#createNode(id, containers, holders);
    this.#nodes = this.#nodes.map((one) => (one === former ? node : one));
    this.#running = this.#running.map((one) =>
      one.service === id ? { ...one, id: node.container.name } : one,
    );
    if (this.#ports.get(id)?.named.length === 0) node.giveUpPort();
    await this.network.attach([node.host]);
    node.watch(true);
  }

  #createNode(
    id: string,
    containers: readonly ServiceContainer[],
    holders: readonly ServiceContainer[],
  ): Promise<ComposeNode> {
    const parts = { ...this.#parts, addresses: this.#addresses, containers, holders };
    const watchers = { network: this.network, exits: this.exits, outages: this.#outages };
    return createNode(id, parts, { ...watchers, logFile: this.logFile(id) });
  }

  async isHealthy(node: string): Promise<boolean> {
    if (this.#project.declarationOf(node).healthcheck === undefined) return true;
    const { container } = this.node(node);
    const { health } = await container.state();
    if (health === 'starting') return await passesHealthCheck(container.name, this.stopped);
    return health !== 'unhealthy';
  }

  actions(node: string): NodeActions {
    const { container } = this.node(node);
    return { run: (argv, options) => runIn(container.shell(), argv, options) };
  }

  get powerLossObstacle(): string | undefined {
    return findSharedVolume(
      this.#project,
      this.#volumes,
      this.#running.map(({ service }) => service),
    );
  }

  serviceShell(service: string, variables: Readonly<Record<string, string>>): Shell {
    const id = this.#project.firstReplicaOf(service);
    const container = this.#running.find((each) => each.service === id);
    if (container === undefined)
      throw new ChaosError(
        'bad_arguments',
        `the service ${service} is not running, so no program can run in it; give it a command such as \`sleep infinity\``,
      );
    const flags = Object.entries(variables).flatMap((variable) => ['--env', variable.join('=')]);
    return (argv) => ['docker', 'exec', '--interactive', ...flags, container.id, ...argv];
  }

  async probe(link: Link): Promise<boolean | undefined> {
    if (!this.node(link.from).runs || !this.node(link.to).isResponsive) return undefined;
    return await this.network.probe(link);
  }

  /** Services that are not nodes have logs too. */
  override logFile(service: string): string {
    return join(this.#parts.directory, 'logs', `${service}.log`);
  }

  readonly stampLogs = (now: () => number): void => void (this.#logClock = now);

  async readLog(service: string): Promise<string> {
    return await readServiceLog(this.#project, service, (id) => this.logFile(id));
  }

  protected async startNodes(): Promise<void> {
    const { ports, project, runId, directory } = this.#parts;
    const signal = this.stopped;
    await mkdir(join(directory, 'logs'), { recursive: true });
    this.#warnOf(await this.#project.caveats());
    await project.createNetworks();
    for (const [id, service] of Object.entries(project.model.services))
      service.ports = (ports.get(id)?.all ?? []).map(
        (to) => `127.0.0.1:${to.published}:${to.port}/${to.protocol}`,
      );
    for (const [node, mounts] of this.#volumes)
      await moveToDisk(project, this.disks, { node, mounts, runId });
    await mountSdkOutput(project.model, this.sdkOutput, directory);
    signal.throwIfAborted();
    await project.up(signal).catch(async (cause: unknown) => {
      const failure = await findFailure(await project.containers());
      if (failure === undefined) throw cause;
      throw new ChaosError('environment_failed', `${messageOf(cause)}; ${failure}`, { cause });
    });
    const [containers, holders] = await Promise.all([project.containers(), project.holders()]);
    signal.throwIfAborted();
    const others = containers.filter(({ service }) => !ports.has(service));
    this.#reportLastExits = watchServiceExits(others, this.exits, this.#outages);
    this.#nodes = await Promise.all([...ports.keys()].map((id) => this.#createNode(id, containers, holders)));
    this.routes = this.#nodes.flatMap((node) => this.#routesOf(node));
    await this.network.attach(this.#nodes.map(({ host }) => host));
    this.#giveUpPorts(await awaitNodes(this.#parts, this.#nodes, signal));
    this.#warnOf(await awaitSetUps(this.#parts, { others, holders }, signal));
    const failure = await findFailure(containers);
    if (failure !== undefined) throw new ChaosError('environment_failed', failure);
    await this.#dropFinishedJobs();
    for (const node of this.#nodes) if (this.#ports.has(node.id)) node.watch();
    const stopped = await Promise.all(
      containers.map(async ({ id, service }) =>
        !this.#ports.has(service) && isStopped(await containerState(id)) ? id : undefined,
      ),
    );
    this.#running = containers.filter(({ id }) => !stopped.includes(id));
    if (this.#running.length === this.#ports.size) this.bypasses = () => Promise.resolve([]);
    this.#warnOf(await this.#project.caveats());
  }

  /**
   * Treats the nodes whose guessed port never opened as having no port. `guesses` has a warning for each of them. This
   * is decided only once, so that clients and faults see the same nodes throughout the run.
   */
  #giveUpPorts(guesses: ReadonlyMap<string, string>): void {
    for (const [id, text] of guesses) {
      this.node(id).giveUpPort();
      this.#ports.set(id, { named: [], all: this.#ports.get(id)?.all ?? [] });
      this.#warnOf([{ text, doubts: 'nothing' }]);
    }
  }

  /**
   * Removes the nodes that have turned out to be one-time jobs. This is decided only once, so that a later exit with
   * code 0 counts as a crash, and no fault runs a job again.
   */
  async #dropFinishedJobs(): Promise<void> {
    for (const id of await findFinishedJobs(this.#parts, this.#nodes)) {
      this.#ports.delete(id);
      this.#volumes.delete(id);
      const text = `${id} has exited with code 0, so the runner treats it as a set-up service and not as a node; see setUpServices`;
      this.#warnOf([{ text, doubts: 'nothing' }]);
    }
    this.routes = this.routes.filter(({ node }) => this.#ports.has(node));
  }

  #dependenciesOf(node: string): Map<string, Condition> {
    return nodeDependencies(this.#project.model, node, [...this.#ports.keys()]);
  }

  #routesOf({ id, holder }: ComposeNode): Route[] {
    return nodeRoutes(this.#project, id, holder.id, this.#ports.get(id)?.all ?? []);
  }

  async #changeAddress(id: string): Promise<AddressChange> {
    const node = this.node(id);
    if (this.fixedAddresses.includes(id))
      throw new ChaosError('fault_refused', `the compose file gives ${id} a fixed address`);
    const [from = ''] = node.host.addresses;
    this.#project.hasMovedService = true;
    try {
      await this.#addresses.change(id, node.holder);
    } finally {
      this.routes = replaceRoutes(this.routes, id, this.#routesOf(node));
      await this.network.attach([node.host]);
    }
    return { from, to: node.host.addresses[0] ?? '' };
  }

  #warnOf(caveats: readonly Caveat[]): void {
    for (const caveat of caveats) {
      if (!this.#caveats.has(caveat.text)) warn(caveat.text);
      this.#caveats.set(caveat.text, caveat);
    }
  }

  protected async stopNodes(): Promise<void> {
    this.#project.abort();
    this.#restarts.close();
    try {
      await this.cpu.stop();
      await this.disks.thaw();
      await Promise.all([...this.#nodes.map((node) => node.close()), this.#reportLastExits()]);
      await this.network.clear().catch(() => undefined);
      const containers = await this.#project.containers();
      const daemons = this.#running.filter(
        ({ service }) => !this.#ports.has(service) && this.#project.isSetUp(service) === undefined,
      );
      const lateExits = await describeLateExits(daemons).catch(() => []);
      // The kill fails for containers that have already exited, which is harmless.
      if (containers.length > 0)
        await docker(['kill', ...containers.map(({ id }) => id)]).catch(() => undefined);
      this.otherServices = containers.map(({ service }) => service).filter((id) => !this.#ports.has(id));
      const logs = Promise.allSettled(
        containers.map(({ id, service }) => saveLogs(id, this.logFile(service), { now: this.#logClock })),
      );
      const findings = Promise.all([this.#project.caveats(), this.#project.suspectedOldData()]);
      const [caveats, oldData] = await findings.finally(() => logs);
      this.#warnOf(caveats);
      this.doubts = [...lateExits, ...oldData];
      for (const sentence of this.doubts) warn(sentence);
      if (this.#parts.keepData) await Promise.allSettled(this.#nodes.map((node) => this.#keepData(node)));
    } finally {
      await this.#project.remove().finally(() => this.disks.remove());
    }
  }

  /** Copies a node's volumes to the run's folder, as {@link NodeDisks} does with a disk. */
  async #keepData({ id, container }: ComposeNode): Promise<void> {
    if (this.disks.dataDir(id) !== undefined) return;
    const folder = resolve(this.#parts.directory, 'data', id);
    await copyVolumes(container.name, this.#volumes.get(id) ?? [], folder);
  }

  #diskHost(node: string): DiskHost {
    return diskHostOf(() => this.node(node), this.#volumes.get(node)?.[0]?.target, this.#parts.runId);
  }

  protected findNode(id: string): ComposeNode | undefined {
    return this.#nodes.find((node) => node.id === id);
  }
}
