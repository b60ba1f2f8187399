import { ChaosError, messageOf } from '../../../../errors.ts';
import { checkRequirements } from '../../check-requirements.ts';
import type { Bypass, Capability, Link, LinkTraffic, NodeAddress, Route } from '../../environment.ts';
import { freePorts } from '../../free-ports.ts';
import { knownNode } from '../../known-node.ts';
import type { LocalNetwork, LocalNetworkOptions } from '../local-network.ts';
import { findListeners, hasSockets, type SocketRow } from '../socket-table.ts';
import type { LinkRules } from '../../controls/network/link-rules.ts';
import { PacketNetwork } from '../../controls/network/packet-network.ts';
import type { TrafficControl } from '../../controls/network/traffic.ts';
import { clientUrlOf, locationAt, portsOf, tcpPortsOf } from '../../node-context.ts';
import { LOCAL_SHELL, runIn, type NodeHost, type Shell } from '../../shell.ts';
import type { NodeLocation, Requirement } from '../../system.ts';
import { NamespaceHolder } from './namespace-holder.ts';
import { asAdministrator, asRunner, inNewNetwork, isRoot } from './namespace-shells.ts';
import { PublishedPorts } from './published-ports.ts';
import { Relay } from './relay.ts';

const TOOLS: readonly Requirement[] = [
  { program: 'ip', install: 'apt-get install iproute2' },
  { program: 'iptables', install: 'apt-get install iptables' },
  { program: 'unshare', install: 'apt-get install util-linux' },
  { program: 'nsenter', install: 'apt-get install util-linux' },
];

/**
 * No route leads out of a run's network, so different runs can use the same addresses. Only runs in the same process
 * need a separate block of 256 addresses each, since their clients share the process's connection pools.
 */
const usedBlocks = new Set<number>();
const addressOf = (number: number): string => `10.77.${number >> 8}.${number & 255}`;
const BRIDGE_ADDRESS = '10.77.255.254';

/**
 * The script that holds a node's namespace. It disables IPv6, so that no traffic escapes the IPv4 filters, and lets any
 * user listen on low ports. Both settings apply only to the new namespace, and some kernels lack them.
 */
const HOLD = `{ echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6
echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start; } 2>/dev/null
echo ready; exec cat`;

interface NamespaceNode {
  readonly holder: NamespaceHolder;
  readonly location: NodeLocation;
  /** The ports of this computer that lead to it, by name. */
  readonly hostPorts: Readonly<Record<string, number>>;
  readonly published: PublishedPorts;
}

/**
 * Gives each node a network namespace and an address. The nodes are connected by a bridge, which is in a namespace of
 * its own. This computer's own network is not changed, and clients reach the nodes through a {@link Relay}.
 */
export class NamespaceNetwork implements LocalNetwork {
  readonly preloads: readonly string[] = [];
  readonly #options: LocalNetworkOptions;
  readonly #packets = new PacketNetwork();
  readonly traffic: TrafficControl = this.#packets.traffic;
  readonly rules: LinkRules = this.#packets.rules;
  readonly #nodes = new Map<string, NamespaceNode>();
  readonly #relay = new Relay(inNewNetwork, (id) => this.#nodes.get(id)?.published.updateSoon());
  readonly #block: number = 0;

  private constructor(options: LocalNetworkOptions) {
    this.#options = options;
    while (usedBlocks.has(this.#block)) this.#block++;
    usedBlocks.add(this.#block);
  }

  /** Throws `environment_unavailable` with the reason where namespaces or their packet filters do not work. */
  static async create(options: LocalNetworkOptions, ids: readonly string[]): Promise<NamespaceNetwork> {
    let network: NamespaceNetwork | undefined;
    try {
      if (process.platform !== 'linux') throw new Error('they exist only on Linux');
      await checkRequirements(LOCAL_SHELL, TOOLS);
      network = new NamespaceNetwork(options);
      await network.#createBridge();
      await network.add(ids);
      if (!network.capability.available) throw new Error(network.capability.reason);
      return network;
    } catch (cause) {
      await network?.stop();
      const text = `network namespaces are not available: ${messageOf(cause).replaceAll(/\s*\n\s*/g, ' ')}`;
      throw new ChaosError('environment_unavailable', text, { cause });
    }
  }

  get capability(): Capability {
    return this.#packets.capability;
  }

  get routes(): readonly Route[] {
    return [...this.#nodes].flatMap(([node, { location, hostPorts }]) =>
      portsOf(this.#options.system, node).map(({ name, ...spec }) => ({
        ...spec,
        node,
        address: location.host,
        names: [],
        published: hostPorts[name] as number,
      })),
    );
  }

  async add(ids: readonly string[]): Promise<void> {
    const { system, firstPort } = this.#options;
    const taken = [...this.#nodes.values()].flatMap(({ hostPorts }) => Object.values(hostPorts));
    const free = await freePorts(ids.flatMap((id) => portsOf(system, id)).length, taken, firstPort);
    await Promise.all(ids.map((id) => this.#addNode(id, free.splice(0, portsOf(system, id).length))));
    await this.#packets.attach(ids.map((id) => this.host(id)));
  }

  address(id: string): NodeAddress {
    const { hostPorts: ports, location } = this.#node(id);
    const clientUrl = clientUrlOf('127.0.0.1', ports);
    return { id, clientUrl, peerHost: location.host, ...(this.#options.system.ports && { ports }) };
  }

  listenAt(id: string): NodeLocation {
    return this.#node(id).location;
  }

  locate({ to }: Link): NodeLocation {
    return this.listenAt(to);
  }

  host(id: string): NodeHost {
    const { holder, location } = this.#node(id);
    return {
      id,
      addresses: [location.host],
      network: asAdministrator(holder),
      machine: LOCAL_SHELL,
      pids: () => Promise.resolve(this.#options.pidsOf(id)),
    };
  }

  enter(id: string): Shell {
    return asRunner(this.#node(id).holder);
  }

  variables(): Readonly<Record<string, string>> {
    return {};
  }

  async setRunning(id: string, isRunning: boolean): Promise<void> {
    await this.#node(id).published.setRunning(isRunning);
  }

  async listens(id: string, which: 'first port' | 'any port'): Promise<boolean> {
    const { holder, location, published } = this.#node(id);
    const specs = portsOf(this.#options.system, id).slice(0, which === 'first port' ? 1 : undefined);
    const listeners = findListeners(specs, holder.pid) ?? [];
    if (listeners.length === 0) return false;
    if (listeners.every(({ isLoopback }) => isLoopback))
      throw new ChaosError(
        'environment_failed',
        `it listens only on its own loopback; it must listen at its host, ${location.host}`,
      );
    await published.update();
    return true;
  }

  listeners(id: string): readonly SocketRow[] | undefined {
    return findListeners(tcpPortsOf(this.#options.system, id), this.#node(id).holder.pid);
  }

  async cut(links: readonly Link[]): Promise<void> {
    await this.#packets.cut(links);
  }

  async witness(): Promise<ReadonlyMap<string, LinkTraffic>> {
    return await this.#packets.witness();
  }

  /** There are no bypasses, because a node has only one network device, and that device is filtered. */
  bypasses(): Promise<readonly Bypass[]> {
    return Promise.resolve([]);
  }

  async probe(link: Link): Promise<boolean | undefined> {
    return await this.#packets.probe(link);
  }

  /** After stopping, throws if another program has taken one of the nodes' ports, so that the run gets no verdict. */
  async stop(): Promise<void> {
    const nodes = [...this.#nodes.values()];
    try {
      await Promise.all(nodes.map(({ published }) => published.setRunning(false)));
      await this.#packets.clear();
    } finally {
      usedBlocks.delete(this.#block);
      await Promise.all([this.#relay, ...nodes].map(({ holder }) => holder.stop()));
    }
    for (const { published } of nodes) if (published.conflict !== undefined) throw published.conflict;
  }

  async #createBridge(): Promise<void> {
    await this.#relay.started().catch((cause: unknown) => {
      if (!messageOf(cause).startsWith('unshare:')) throw cause;
      const who = isRoot() ? 'root lacks the right to make them here' : 'user namespaces are forbidden here';
      throw new Error(`${who} (${messageOf(cause)})`, { cause });
    });
    const { holder } = this.#relay;
    await runIn(asRunner(holder), ['true']);
    await configure(holder, [
      'link add bridge0 type bridge',
      `address add ${BRIDGE_ADDRESS}/16 dev bridge0`,
      // Fix the hardware address. A bridge otherwise uses the lowest address among its ports, which changes when a node
      // is added.
      'link set bridge0 address 02:00:0a:4d:ff:fe up',
    ]);
  }

  async #addNode(id: string, free: readonly number[]): Promise<void> {
    const { system } = this.#options;
    const number = this.#nodes.size + 1;
    const host = addressOf(256 * this.#block + number);
    const specs = portsOf(system, id);
    const bridge = this.#relay.holder;
    const holder = new NamespaceHolder(
      asAdministrator(bridge)(['unshare', '--net', '--ipc', 'sh', '-c', HOLD]),
    );
    const forwardings = specs.map(({ name, protocol, port }, index) => ({
      name,
      protocol,
      port: free[index] as number,
      target: { host, port },
    }));
    const listens = (): boolean =>
      hasSockets(holder.pid) && findListeners(specs, holder.pid)?.some((row) => !row.isLoopback) === true;
    this.#nodes.set(id, {
      holder,
      location: locationAt(system, id, host),
      hostPorts: Object.fromEntries(forwardings.map(({ name, port }) => [name, port])),
      published: new PublishedPorts(id, forwardings, this.#relay, listens),
    });
    await holder.expect(new Promise((resolve) => holder.child.onOutput(resolve)));
    await configure(bridge, [
      `link add veth${number} type veth peer name eth0 netns ${holder.pid}`,
      `link set veth${number} master bridge0 up`,
    ]);
    await configure(holder, ['link set lo up', `address add ${host}/16 brd + dev eth0`, 'link set eth0 up']);
  }

  #node(id: string): NamespaceNode {
    return knownNode(id, this.#nodes.get(id));
  }
}

async function configure(holder: NamespaceHolder, commands: readonly string[]): Promise<void> {
  await runIn(asAdministrator(holder), ['ip', '-batch', '-'], { input: `${commands.join('\n')}\n` });
}
