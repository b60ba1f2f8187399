import { appendFile, mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { removeFolderAtExit } from '../cleanup/remove-at-exit.ts';
import {
  awaitSetting,
  checkClockSetting,
  CLOCK_SHIM,
  HOST_CLOCK,
  readNodeClock,
  shimEnvironment,
  shimSetting,
} from '../clock/clock-control.ts';
import { countFiles, emptiedLine } from '../emptied.ts';
import type {
  Bypass,
  Capability,
  LinkTraffic,
  ClockReading,
  ClockSetting,
  DiskFault,
  NodePool,
  WipeResult,
  Environment,
  EnvironmentOptions,
  ProcessStatus,
  FaultClass,
  Link,
  NodeAddress,
  ProcessCount,
} from '../environment.ts';
import { freePorts } from '../free-ports.ts';
import { NodeProcess } from '../processes/node-process.ts';
import { ProxyNetwork } from '../proxy/proxy-network.ts';
import type { NodeCommand, SystemUnderTest } from '../system.ts';
import { findBypasses } from './bypasses.ts';

const preloaded = (name: string): string =>
  fileURLToPath(new URL(`../../../src/environment/local/${name}`, import.meta.url));
const PRELOADED = [preloaded('peer-routes.cjs'), preloaded('disk-faults.cjs')];
const CLOCK_MS = 1000;

/** The ports and files of a node name; they stay when the node is replaced by another of that name. */
interface NodeSlot extends NodeAddress {
  /** The host ports at which the node listens. */
  readonly clientPort: number;
  readonly peerPort: number;
  readonly clockFile: string;
  readonly routesFile: string;
  readonly diskFile: string;
  readonly logFile: string;
  readonly dataDir: string;
}

interface LocalNode extends NodeSlot {
  readonly waits: boolean;
  readonly process: NodeProcess;
}

/** Processes of this computer, with a proxy in every link between them. Call {@link Environment.start} next. */
export async function createLocalEnvironment(
  options: EnvironmentOptions,
  why = 'as asked',
): Promise<Environment> {
  const environment = new LocalEnvironment(options, why);
  await environment.prepare();
  return environment;
}

class LocalEnvironment implements Environment, NodePool {
  readonly name = 'local';
  readonly description: string;
  readonly system: SystemUnderTest;
  readonly pool: NodePool = this;
  readonly #options: EnvironmentOptions;
  readonly #network = new ProxyNetwork();
  readonly #nodes = new Map<string, LocalNode>();
  readonly #released = new Set<string>();
  #cancelRemovals: readonly (() => void)[] = [];
  #clockSequence = 0;
  #stopped = false;

  constructor(options: EnvironmentOptions, why: string) {
    this.description = `local: ${options.nodes.length} processes of this computer, ${why}`;
    this.system = options.system;
    this.#options = options;
  }

  get nodes(): readonly NodeAddress[] {
    return [...this.#nodes.values()]
      .filter(({ id }) => !this.#released.has(id))
      .map(({ id, clientUrl }) => ({ id, clientUrl }));
  }

  get names(): readonly string[] {
    return [...this.#nodes.keys()];
  }

  /** Makes everything but the processes. */
  async prepare(): Promise<void> {
    const { directory, nodes } = this.#options;
    const folders = ['logs', 'data', 'clocks', 'routes', 'disks'].map((name) => join(directory, name));
    await Promise.all(folders.map((folder) => mkdir(folder, { recursive: true })));
    const slots = await this.#makeSlots(nodes);
    for (const slot of slots) this.#nodes.set(slot.id, this.#createNode(slot, slots));
  }

  async start(): Promise<void> {
    this.#cancelRemovals = [...this.#cancelRemovals, ...this.#scratchFolders().map(removeFolderAtExit)];
    await Promise.all(this.names.map((node) => this.restart(node)));
  }

  capability(fault: FaultClass): Capability {
    if (fault === 'pause' && process.platform === 'win32') {
      return { available: false, reason: 'Windows has no SIGSTOP' };
    }
    if ((fault === 'clock-wall' || fault === 'clock-monotonic') && this.system.runtime !== 'node') {
      return {
        available: false,
        reason: `the clocks of ${this.system.name}, no program for Node.js, cannot be set`,
      };
    }
    return { available: true };
  }

  async kill(node: string): Promise<void> {
    await this.#node(node).process.kill();
  }

  async restart(node: string): Promise<void> {
    const { dataDir, process } = this.#node(node);
    await mkdir(dataDir, { recursive: true });
    await process.start();
  }

  async replace(node: string): Promise<void> {
    await this.#node(node).process.end();
    await this.restart(node);
  }

  async pause(node: string): Promise<void> {
    await this.#node(node).process.pause();
  }

  async resume(node: string): Promise<void> {
    this.#node(node).process.resume();
  }

  async processes(node: string): Promise<ProcessCount | undefined> {
    return this.#node(node).process.count();
  }

  async cut(links: readonly Link[]): Promise<void> {
    this.#network.cut(links);
  }

  witness(): Promise<ReadonlyMap<string, LinkTraffic>> {
    return Promise.resolve(this.#network.traffic());
  }

  async bypasses(): Promise<readonly Bypass[] | undefined> {
    return await findBypasses(new Map([...this.#nodes].map(([id, { process }]) => [id, process.pids()])));
  }

  async probe(link: Link): Promise<boolean | undefined> {
    const target = this.#node(link.to).process;
    if (!target.running || target.paused) return undefined;
    return this.#network.passes(link);
  }

  async add(node: string, through: readonly string[]): Promise<void> {
    const known = this.#nodes.get(node);
    if (known !== undefined) await this.empty(node);
    const [slot = known] = known === undefined ? await this.#makeSlots([node]) : [known];
    if (slot === undefined) throw new Error(`no ports were allocated for ${node}`);
    const members = through.map((id) => this.#node(id));
    const added = this.#createNode(slot, [...members, slot], members);
    this.#nodes.set(node, added);
    this.#released.delete(node);
    await this.restart(node);
  }

  async empty(node: string): Promise<WipeResult> {
    const { process, dataDir, logFile } = this.#node(node);
    await process.kill();
    const before = await countFiles(dataDir);
    await rm(dataDir, { recursive: true, force: true });
    await appendFile(logFile, emptiedLine(node));
    return { before, after: await countFiles(dataDir) };
  }

  waits(node: string): boolean {
    return this.#node(node).waits;
  }

  release(node: string): void {
    this.#released.add(this.#node(node).id);
  }

  fate(node: string): Promise<ProcessStatus> {
    const { running: runs, exitCode } = this.#node(node).process;
    return Promise.resolve({ runs, ...(exitCode === undefined ? {} : { exitCode }) });
  }

  peerAddress(node: string): string {
    return this.#addressOf(this.#node(node));
  }

  async setClock(node: string, setting: ClockSetting): Promise<void> {
    checkClockSetting(setting);
    const { clockFile, process } = this.#node(node);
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
    return await readNodeClock(this.system, this.#node(node).clientUrl);
  }

  async setDisk(node: string, fault: DiskFault | null): Promise<void> {
    const { diskFile } = this.#node(node);
    if (fault === null) await rm(diskFile, { force: true });
    else await replaceFile(diskFile, JSON.stringify(fault));
  }

  logFile(node: string): string {
    return this.#node(node).logFile;
  }

  async stop(): Promise<void> {
    if (this.#stopped) return;
    this.#stopped = true;
    try {
      await Promise.all([...this.#nodes.values()].map((node) => node.process.kill()));
    } finally {
      await this.#network.stop();
    }
    for (const folder of this.#scratchFolders()) await rm(folder, { recursive: true, force: true });
    for (const cancel of this.#cancelRemovals) cancel();
  }

  /** The folders that are of no use after the run. */
  #scratchFolders(): readonly string[] {
    const { directory, keepData } = this.#options;
    const names = ['clocks', 'routes', 'disks', ...(keepData === true ? [] : ['data'])];
    return names.map((name) => join(directory, name));
  }

  /** Allocates ports, files and proxies for new nodes, and updates the routes of all nodes. */
  async #makeSlots(ids: readonly string[]): Promise<NodeSlot[]> {
    const { directory } = this.#options;
    const known = [...this.#nodes.values()];
    const taken = known.flatMap(({ clientPort, peerPort }) => [clientPort, peerPort]);
    const ports = await freePorts(ids.length * 2, taken, this.#options.firstPort);
    const slots = ids.map((id, index): NodeSlot => {
      const clientPort = ports[2 * index] as number;
      return {
        id,
        clientPort,
        clientUrl: `http://127.0.0.1:${clientPort}`,
        peerPort: ports[2 * index + 1] as number,
        clockFile: join(directory, 'clocks', `${id}.json`),
        routesFile: join(directory, 'routes', `${id}.json`),
        diskFile: join(directory, 'disks', `${id}.json`),
        logFile: join(directory, 'logs', `${id}.log`),
        dataDir: join(directory, 'data', id),
      };
    });
    for (const { id, peerPort } of slots) await this.#network.add(id, { host: '127.0.0.1', port: peerPort });
    const all = [...known, ...slots];
    await Promise.all(
      all.map((slot) => replaceFile(slot.routesFile, JSON.stringify(this.#routes(slot, all)))),
    );
    return slots;
  }

  /** The port that `from` is redirected to for each peer address; see `peer-routes.cjs`. */
  #routes(from: NodeSlot, slots: readonly NodeSlot[]): Record<string, number> {
    const ways = slots.map((to) => {
      const port = to.id === from.id ? to.peerPort : this.#network.port({ from: from.id, to: to.id });
      return [addressOf(to), port] as const;
    });
    return Object.fromEntries(ways);
  }

  /**
   * Creates a node without starting it. `join`: the members through which it joins, unless it is a founding
   * member.
   */
  #createNode(slot: NodeSlot, peers: readonly NodeSlot[], join?: readonly NodeSlot[]): LocalNode {
    const { id, clientPort, peerPort, clientUrl, logFile, dataDir } = slot;
    const find = (peer: NodeSlot): string =>
      // Only Node.js programs can be redirected transparently; others are given the proxy's address.
      this.system.runtime === 'node' || peer.id === id
        ? this.#addressOf(peer)
        : this.#network.address({ from: id, to: peer.id });
    const context = {
      id,
      clusterId: this.#options.runId,
      listenClients: `127.0.0.1:${clientPort}`,
      listenPeers: `127.0.0.1:${peerPort}`,
      clientUrl,
      peers: new Map(peers.map((peer) => [peer.id, find(peer)])),
      ...(join === undefined ? {} : { join: join.map(find) }),
      dataDir,
    };
    const command = (): NodeCommand => {
      const { argv, env } = this.system.command(context);
      return { argv, env: { ...this.#variables(slot), ...env } };
    };
    return { ...slot, waits: join?.length === 0, process: new NodeProcess(id, command, logFile) };
  }

  #variables({ clockFile, routesFile, diskFile }: NodeSlot): NodeCommand['env'] {
    if (this.system.runtime !== 'node') return {};
    const files = { CHAOS_PEER_ROUTES: routesFile, CHAOS_DISK_FILE: diskFile };
    return { ...shimEnvironment(clockFile, CLOCK_SHIM, PRELOADED), ...files };
  }

  #addressOf(slot: NodeSlot): string {
    return this.system.runtime === 'node' ? addressOf(slot) : `127.0.0.1:${slot.peerPort}`;
  }

  #node(id: string): LocalNode {
    const node = this.#nodes.get(id);
    if (node === undefined) throw new RangeError(`expected one of the nodes of the cluster, found ${id}`);
    return node;
  }
}

/** A name that resolves only inside the nodes, so that no connection bypasses the proxies by mistake. */
function addressOf({ id, peerPort }: NodeSlot): string {
  return `${id}:${peerPort}`;
}

/** Atomic replace: a reader never sees a partial file. */
async function replaceFile(path: string, text: string): Promise<void> {
  await writeFile(`${path}.new`, text);
  await rename(`${path}.new`, path);
}
