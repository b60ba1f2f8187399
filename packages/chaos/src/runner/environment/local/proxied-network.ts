import { connect } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { LinkRules } from '../controls/network/link-rules.ts';
import type { Bypass, Capability, Link, LinkTraffic, NodeAddress } from '../environment.ts';
import { freePorts } from '../free-ports.ts';
import { knownNode } from '../known-node.ts';
import { keyOf } from '../link-key.ts';
import { clientUrlOf, peerAddressOf, portsOf, tcpPortsOf } from '../node-context.ts';
import { ProxyProcess } from '../proxy/proxy-process.ts';
import { LOCAL_SHELL, type NodeHost, type Shell } from '../shell.ts';
import type { NodeLocation } from '../system.ts';
import { BypassSearch } from './bypass-search.ts';
import type { LocalNetwork, LocalNetworkOptions } from './local-network.ts';
import { replaceFile } from './replace-file.ts';
import { findListeners, type SocketRow } from './socket-table.ts';

const HOST = '127.0.0.1';
const PEER_ROUTES = fileURLToPath(
  new URL('../../../../src/runner/environment/local/peer-routes.cjs', import.meta.url),
);
const CONNECTION_LOG = fileURLToPath(
  new URL('../../../../src/runner/environment/local/connection-log.cjs', import.meta.url),
);

/**
 * Nodes on ports of the loopback, with a proxy in every TCP link between them. A cut of a → b holds back everything that
 * a sends to b, whichever of the two opened the connection. The proxies do not model TCP's acknowledgements: b's
 * messages still reach a, although a's acknowledgements would not reach b.
 */
export class ProxiedNetwork implements LocalNetwork {
  readonly preloads: readonly string[];
  readonly #options: LocalNetworkOptions;
  readonly rules: LinkRules = {
    unsupported: async (action) => {
      if (action === 'abandon') return 'a proxy cannot leave a connection half-open';
      return action === 'hide-name' ? 'the nodes look up no names' : undefined;
    },
    add: async (id, rule) => {
      for (const link of rule.links) this.#portsOf(link);
      await this.#proxies?.call('addRule', id, rule);
    },
    count: async (id) => (await this.#proxies?.call('countRule', id)) ?? 0,
    callers: async () => (await this.#proxies?.call('callers')) ?? [],
    remove: async (id) => await this.#proxies?.call('removeRule', id),
  };
  /** For each link, the ports of its proxies, by the names of the ports that they lead to. */
  readonly #links = new Map<string, Readonly<Record<string, number>>>();
  readonly #search: BypassSearch;
  readonly #nodes = new Map<string, NodeLocation>();
  /**
   * Whether peers have names that resolve only inside the nodes, so that no connection bypasses the proxies by mistake.
   * Only Node.js programs can be redirected in this way. Other programs are given the proxy's address.
   */
  readonly #usesNames: boolean;
  /** Started with the first link. */
  #proxies: ProxyProcess | undefined;
  #cut: ReadonlySet<string> = new Set();

  constructor(options: LocalNetworkOptions) {
    const { system } = options;
    this.#options = options;
    this.#usesNames = system.runtime === 'node' && system.ports === undefined;
    this.preloads = [CONNECTION_LOG, ...(this.#usesNames ? [PEER_ROUTES] : [])];
    this.#search = new BypassSearch(
      options,
      (id) => this.listens(id, 'first port'),
      async (ports) => (await this.#proxies?.call('foreignPorts', ports)) ?? ports,
    );
  }

  get capability(): Capability {
    const { system } = this.#options;
    const specs = [...this.#nodes.keys()].flatMap((id) => portsOf(system, id));
    return specs.every(({ protocol }) => protocol === 'tcp')
      ? { available: true }
      : { available: false, reason: `${system.name} uses UDP, which only network namespaces can cut` };
  }

  async add(ids: readonly string[]): Promise<void> {
    const { system, firstPort } = this.#options;
    const taken = [...this.#nodes.values()].flatMap(({ ports }) => Object.values(ports));
    const free = await freePorts(ids.flatMap((id) => portsOf(system, id)).length, taken, firstPort);
    for (const id of ids) {
      const specs = portsOf(system, id);
      const ports = Object.fromEntries(specs.map(({ name }) => [name, free.shift() as number]));
      const others = [...this.#nodes.keys()];
      this.#nodes.set(id, { id, host: HOST, ports });
      this.#search.add(
        id,
        tcpPortsOf(this.#options.system, id).map(({ name }) => ports[name] as number),
      );
      for (const other of others)
        await Promise.all([this.#open({ from: id, to: other }), this.#open({ from: other, to: id })]);
    }
    if (this.#usesNames) await Promise.all([...this.#nodes.keys()].map((id) => this.#writeRoutes(id)));
  }

  address(id: string): NodeAddress {
    const { ports } = this.listenAt(id);
    const clientUrl = clientUrlOf(HOST, ports);
    return this.#options.system.ports === undefined ? { id, clientUrl } : { id, clientUrl, ports };
  }

  listenAt(id: string): NodeLocation {
    return knownNode(id, this.#nodes.get(id));
  }

  locate(link: Link): NodeLocation {
    return this.#usesNames ? { ...this.listenAt(link.to), host: link.to } : this.#throughProxies(link);
  }

  host(id: string): NodeHost {
    return {
      id,
      addresses: [HOST],
      machine: LOCAL_SHELL,
      // The node's network is this computer's own, which no fault may change.
      network: () => {
        throw new RangeError(`${id} has no network namespace`);
      },
      pids: () => Promise.resolve(this.#options.pidsOf(id)),
    };
  }

  enter(): Shell {
    return LOCAL_SHELL;
  }

  variables(id: string): Readonly<Record<string, string>> {
    return {
      ...this.#search.variables(id),
      ...(this.#usesNames && { CHAOS_PEER_ROUTES: this.#routesFile(id) }),
    };
  }

  setRunning(): Promise<void> {
    return Promise.resolve();
  }

  async listens(id: string, which: 'first port' | 'any port'): Promise<boolean> {
    const { ports } = this.listenAt(id);
    const specs = portsOf(this.#options.system, id)
      .slice(0, which === 'first port' ? 1 : undefined)
      .map(({ name, protocol }) => ({ protocol, port: ports[name] as number }));
    const listeners = findListeners(specs);
    if (listeners !== undefined) return listeners.length > 0;
    // Without `/proc`, a UDP port cannot be examined.
    const answers = specs.map(async ({ protocol, port }) => protocol === 'udp' || (await accepts(port)));
    return (await Promise.all(answers)).includes(true);
  }

  listeners(id: string): readonly SocketRow[] | undefined {
    const { ports } = this.listenAt(id);
    const specs = tcpPortsOf(this.#options.system, id);
    return findListeners(specs.map(({ name, protocol }) => ({ protocol, port: ports[name] as number })));
  }

  async cut(links: readonly Link[]): Promise<void> {
    for (const link of links) this.#portsOf(link);
    await this.#proxies?.call('cut', links);
    this.#cut = new Set(links.map(keyOf));
    this.#search.setCut(links.length > 0);
  }

  async witness(): Promise<ReadonlyMap<string, LinkTraffic>> {
    const traffic = await this.#proxies?.call('traffic');
    return new Map([...this.#links.keys()].map((key) => [key, traffic?.[key] ?? { arrived: 0, lost: 0 }]));
  }

  async bypasses(): Promise<readonly Bypass[]> {
    return await this.#search.find();
  }

  async probe(link: Link): Promise<boolean> {
    this.#portsOf(link);
    return !this.#cut.has(keyOf(link));
  }

  async stop(): Promise<void> {
    this.#search.stop();
    await this.#proxies?.stop();
  }

  /** Starts a proxy for each port at which `from` may dial `to`. */
  async #open({ from, to }: Link): Promise<void> {
    const { system } = this.#options;
    const names = system.ports === undefined ? ['peer'] : tcpPortsOf(system, to).map(({ name }) => name);
    const ports: Record<string, number> = {};
    for (const name of names) {
      this.#proxies ??= new ProxyProcess('the proxy between the nodes');
      const port = this.listenAt(to).ports[name] as number;
      ports[name] = await this.#proxies.call('openPeer', { from, to, host: HOST, port });
    }
    this.#links.set(keyOf({ from, to }), ports);
  }

  /** Throws a `RangeError` unless the link joins two nodes. */
  #portsOf(link: Link): Readonly<Record<string, number>> {
    const ports = this.#links.get(keyOf(link));
    if (ports === undefined) throw new RangeError(`expected a link between two nodes, found ${keyOf(link)}`);
    return ports;
  }

  #throughProxies(link: Link): NodeLocation {
    const node = this.listenAt(link.to);
    return link.from === link.to ? node : { ...node, ports: { ...node.ports, ...this.#portsOf(link) } };
  }

  /**
   * Writes the file that maps each peer address to the port to which the node `from` is redirected. See
   * `peer-routes.cjs`.
   */
  async #writeRoutes(from: string): Promise<void> {
    const routes = [...this.#nodes.keys()].map((to) => [
      peerAddressOf(this.locate({ from, to })),
      this.#throughProxies({ from, to }).ports['peer'],
    ]);
    await replaceFile(this.#routesFile(from), JSON.stringify(Object.fromEntries(routes)));
  }

  #routesFile(id: string): string {
    return join(this.#options.scratch, `${id}.routes.json`);
  }
}

function accepts(port: number): Promise<boolean> {
  const socket = connect(port, HOST);
  return new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
  }).finally(() => socket.destroy());
}
