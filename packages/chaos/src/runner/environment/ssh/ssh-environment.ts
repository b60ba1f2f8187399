// Runs one node on each of several Linux machines. All commands for a machine share one SSH connection,
// and the machine cleans up by itself when that connection ends. Packet filters on the machines cut
// links. Nodes are detached from the connection, so their exits and logs are found by polling.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';

import { ChaosError, messageOf } from '../../../errors.ts';
import { pauseFor } from '../../../util/pause-for.ts';
import { poll } from '../../../util/retry.ts';
import { BaseEnvironment } from '../base-environment.ts';
import { temporaryFolder, type TemporaryFolder } from '../process/cleanup/temporary-folder.ts';
import { askClock } from '../controls/clock/clock-control.ts';
import { NativeClocks } from '../controls/clock/native-clocks.ts';
import { TimeNamespaces } from '../controls/clock/time-namespaces.ts';
import { cgroupLimiter } from '../controls/cpu/cgroup-limiter.ts';
import { NodeCpus } from '../controls/cpu/node-cpus.ts';
import { NodeDisks, type DiskHost } from '../controls/disk/node-disks.ts';
import type {
  Bypass,
  Caveat,
  Environment,
  EnvironmentOptions,
  Link,
  NodeAddress,
  ProcessStatus,
} from '../environment.ts';
import { PacketNetwork } from '../controls/network/packet-network.ts';
import { settleAll } from '../controls/network/settle-all.ts';
import type { TrafficControl } from '../controls/network/traffic.ts';
import { setUpNode } from '../node-actions.ts';
import { clientUrlOf, locationAt, nodeContext, portsOf, tcpPortsOf } from '../node-context.ts';
import type {
  NodeActions,
  NodeCommand,
  NodeContext,
  NodeLocation,
  SystemUnderTest,
  VersionIndex,
} from '../system.ts';
import { NodeVersions, requireVersionsAs } from '../versions.ts';
import { findSecondNetwork, type Machine } from './second-network.ts';
import { SshNode } from './ssh-node.ts';
import { checkSshOptions, type SshOptions } from './ssh-options.ts';

export interface SshEnvironmentOptions extends EnvironmentOptions {
  readonly ssh: SshOptions;
}

/** Logs are also fetched during the run, since a machine that loses its connection removes them. */
const LOG_INTERVAL_MS = 5000;
/** How long the set-up of a node waits for the node before it, which may not listen until it has peers. */
const LISTEN_MS = 10_000;
const LISTEN_POLL_MS = 100;

/**
 * Runs one node on each of several Linux machines, which it reaches with the installed `ssh` program. Throws
 * `bad_arguments`. The environment connects in {@link Environment.start}, which throws `environment_unavailable` for a
 * machine that cannot be used.
 */
export async function createSshEnvironment(options: SshEnvironmentOptions): Promise<Environment> {
  checkSshOptions(options.ssh, options.nodes);
  requireVersionsAs('command', options.system, options.nodes);
  await mkdir(join(options.directory, 'logs'), { recursive: true });
  // The control sockets are not in the run's folder, because the path of a socket is limited to 104 bytes.
  return new SshEnvironment(options, await temporaryFolder('seaworthy-ssh-'));
}

class SshEnvironment extends BaseEnvironment<SshNode> implements Environment {
  readonly name = 'ssh';
  readonly description: string;
  readonly system: SystemUnderTest;
  readonly traffic: TrafficControl;
  readonly cpu = new NodeCpus((id) => this.node(id).host, cgroupLimiter);
  readonly monotonic = new TimeNamespaces((id) => this.node(id).host, true);
  readonly disks: NodeDisks;
  readonly #runId: string;
  readonly #versions: NodeVersions;
  readonly #sockets: TemporaryFolder;
  readonly #nodes: readonly SshNode[];
  readonly #sshPorts: number[] = [];
  protected readonly network = new PacketNetwork({ sparedPorts: this.#sshPorts });
  protected readonly clocks: NativeClocks;
  #started: Promise<void> | undefined;

  constructor(options: SshEnvironmentOptions, sockets: TemporaryFolder) {
    super();
    const { system, ssh, nodes, runId, directory } = options;
    this.description = `ssh: ${nodes.length} machines (${ssh.hosts.join(', ')})`;
    this.system = system;
    this.traffic = this.network.traffic;
    this.disks = new NodeDisks(options, (id) => diskHostOf(this.node(id)));
    this.#runId = runId;
    this.#versions = new NodeVersions(system);
    this.#sockets = sockets;
    this.clocks = new NativeClocks(options, {
      host: (id) => this.node(id).host,
      listens: (id) => this.listens(id),
      relaunch: (id) => this.relaunch(id),
      askClock: (id) => askClock(system, this.#addressOf(this.node(id))),
    });
    const { network, disks, clocks, monotonic, exits, stopped } = this;
    const commandOf = (node: SshNode): NodeCommand => this.#commandOf(node);
    const cluster = { ssh, system, network, disks, clocks, monotonic, exits, stopped, commandOf };
    this.#nodes = nodes.map((id, index) => {
      const files = {
        socket: join(sockets.path, String(index)),
        logFile: join(directory, 'logs', `${id}.log`),
      };
      return new SshNode({ id, host: ssh.hosts[index] as string, ...files, ...cluster });
    });
  }

  get nodes(): readonly NodeAddress[] {
    return this.#nodes.map((node) => this.#addressOf(node));
  }

  protected async startNodes(): Promise<void> {
    await (this.#started ??= this.#start());
  }

  get hasReplacedClocks(): boolean {
    return this.clocks.wasLoaded;
  }

  get caveats(): readonly Caveat[] {
    return this.clocks.caveats;
  }

  async fate(node: string): Promise<ProcessStatus> {
    return { runs: await this.node(node).runs() };
  }

  async setVersion(node: string, index: VersionIndex): Promise<void> {
    this.#versions.set(this.node(node).id, index);
    await this.clocks.forget(node);
  }

  actions(node: string): NodeActions {
    return this.node(node).actions;
  }

  override async cut(links: readonly Link[]): Promise<void> {
    await super.cut(links);
    // The packet network silently skips a machine whose session has ended, so check the connections here.
    for (const { connection } of this.#nodes) connection.checkOpen();
  }

  async bypasses(): Promise<readonly Bypass[]> {
    const machines = this.#nodes.map(async ({ id, address, addresses }): Promise<Machine> => {
      const sockets = await this.network.tcpSockets(id);
      if (sockets === undefined || addresses.length === 0)
        throw new ChaosError('environment_failed', `the connections of ${id} cannot be listed`);
      return { node: id, address, addresses, sockets };
    });
    const runner = Object.values(networkInterfaces()).flatMap((all = []) =>
      all.map(({ address }) => address),
    );
    const ports = this.#nodes.flatMap(({ id }) => tcpPortsOf(this.system, id)).map(({ port }) => port);
    return findSecondNetwork(await Promise.all(machines), ports, runner);
  }

  async probe(link: Link): Promise<boolean | undefined> {
    return this.node(link.to).isSilent ? undefined : await this.network.probe(link);
  }

  async readLog(node: string): Promise<string> {
    await this.node(node).fetchLog();
    return await readFile(this.logFile(node), 'utf8');
  }

  async #start(): Promise<void> {
    const signal = this.stopped;
    signal.throwIfAborted();
    await settleAll(this.#nodes.map((node) => writeFile(node.logFile, '').then(() => node.connect())));
    this.#checkAddresses();
    this.#sshPorts.push(...new Set(this.#nodes.map(({ connection }) => connection.login.port)));
    await this.network.attach(this.#nodes.map(({ host }) => host));
    await settleAll(this.#nodes.map((node) => this.#checkPorts(node)));
    await settleAll(this.#nodes.map(({ id }) => this.disks.create(id)));
    await settleAll(this.#nodes.map((node) => node.makeFiles(this.disks.dataDir(node.id))));
    for (const node of this.#nodes)
      await this.#versions.checkPrograms(this.#contextOf(node), (command) => node.hasProgram(command));
    void this.#followLogs();
    if (this.system.setUp === undefined) await settleAll(this.#nodes.map(({ id }) => this.restart(id)));
    else for (const node of this.#nodes) await this.#setUpAndStart(node);
    await this.clocks.verify();
  }

  /** Throws `environment_failed` if a connection was lost during the run. */
  protected async stopNodes(): Promise<void> {
    await Promise.all(this.#nodes.map(({ servers }) => servers.finish()));
    await this.cpu.stop();
    await this.disks.thaw();
    await Promise.allSettled(this.#nodes.map((node) => node.close()));
    await Promise.allSettled([this.clocks.stop(), this.network.clear(), this.disks.remove()]);
    try {
      await settleAll(this.#nodes.map(({ connection }) => connection.close()));
    } finally {
      await this.#sockets.remove();
    }
  }

  #checkAddresses(): void {
    for (const node of this.#nodes) {
      const first = this.#nodes.find(({ address }) => address === node.address) ?? node;
      if (first === node) continue;
      const both = `the hosts ${first.hostName} and ${node.hostName} both have the address ${node.address}`;
      throw new ChaosError(
        'environment_unavailable',
        `${both}; give each host its own address in ssh.addresses`,
      );
    }
  }

  /** If another server had the port, the run would test that server instead of the node, and write to it. */
  async #checkPorts({ id, hostName }: SshNode): Promise<void> {
    for (const spec of portsOf(this.system, id)) {
      if (!(await this.network.listens(id, spec))) continue;
      const text = `the host ${hostName} cannot be used: its port ${spec.port}/${spec.protocol} is already in use`;
      throw new ChaosError('environment_unavailable', text);
    }
  }

  async #setUpAndStart(node: SshNode): Promise<void> {
    const signal = this.stopped;
    await setUpNode(this.system, this.#contextOf(node), node.actions);
    await this.restart(node.id);
    if (node === this.#nodes.at(-1) || portsOf(this.system, node.id).length === 0) return;
    const hasSettled = async (): Promise<boolean> => {
      if (signal.aborted || !(await this.fate(node.id)).runs) return true;
      for (const spec of portsOf(this.system, node.id))
        if (await this.network.listens(node.id, spec)) return true;
      return false;
    };
    await poll(hasSettled, { timeoutMs: LISTEN_MS, intervalMs: LISTEN_POLL_MS, signal });
  }

  async #followLogs(): Promise<void> {
    const signal = this.stopped;
    for (; !signal.aborted; await pauseFor(LOG_INTERVAL_MS, signal, { ref: false }))
      await Promise.all(this.#nodes.map((node) => node.followLog(signal)));
  }

  #commandOf(node: SshNode): NodeCommand {
    try {
      const command = this.#versions.command(this.#contextOf(node));
      if (!Array.isArray(command.argv)) throw new TypeError('it must return { argv }, and not as a promise');
      return command;
    } catch (cause) {
      throw new ChaosError('bad_arguments', `system.command() failed for ${node.id}: ${messageOf(cause)}`, {
        cause,
      });
    }
  }

  #contextOf(node: SshNode): NodeContext {
    const { system } = this;
    const locate = ({ id, address }: SshNode): NodeLocation => locationAt(system, id, address);
    return nodeContext({
      system,
      clusterId: this.#runId,
      dataDir: node.dataDir,
      clientUrl: this.#addressOf(node).clientUrl,
      self: locate(node),
      nodes: this.#nodes.map(locate),
    });
  }

  #addressOf({ id, clientHost, address }: SshNode): NodeAddress {
    const { ports } = locationAt(this.system, id, clientHost);
    return { id, clientUrl: clientUrlOf(clientHost, ports), ports, peerHost: address };
  }

  protected findNode(id: string): SshNode | undefined {
    return this.#nodes.find((node) => node.id === id);
  }
}

function diskHostOf(node: SshNode): DiskHost {
  const { shell } = node.connection;
  return {
    ...node.host,
    plain: () => ({ shell, directory: node.dataDir }),
    tail: (lines) => shell(['tail', '-n', String(lines), node.remoteLog]),
  };
}
