import { connect } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { LinkRules } from '../controls/network/link-rules.ts';
import type { Bypass, Capability, Link, LinkTraffic, NodeAddress } from '../environment.ts';
import { freePorts } from '../free-ports.ts';
import { knownNode } from '../known-node.ts';
import { clientUrlOf, peerAddressOf, portsOf, tcpPortsOf } from '../node-context.ts';
import { ProxyNetwork } from './proxy/proxy-network.ts';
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

/** Nodes on ports of the loopback, with a proxy in every TCP link between them. */
export class ProxiedNetwork implements LocalNetwork {
  readonly preloads: readonly string[];
  readonly #options: LocalNetworkOptions;
  readonly #proxies = new ProxyNetwork();
  readonly rules: LinkRules = this.#proxies.rules;
  readonly #search: BypassSearch;
  readonly #nodes = new Map<string, NodeLocation>();
  /**
   * Whether peers have names that resolve only inside the nodes, so that no connection bypasses the proxies by mistake.
   * Only Node.js programs can be redirected in this way. Other programs are given the proxy's address.
   */
  readonly #usesNames: boolean;

  constructor(options: LocalNetworkOptions) {
    const { system } = options;
    this.#options = options;
    this.#usesNames = system.runtime === 'node' && system.ports === undefined;
    this.preloads = [CONNECTION_LOG, ...(this.#usesNames ? [PEER_ROUTES] : [])];
    this.#search = new BypassSearch(options, (id) => this.listens(id, 'first port'));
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
      this.#nodes.set(id, { id, host: HOST, ports });
      this.#search.add(
        id,
        tcpPortsOf(this.#options.system, id).map(({ name }) => ports[name] as number),
      );
      await this.#proxies.add(
        id,
        ...this.#proxied(id).map((name) => ({ host: HOST, port: ports[name] as number })),
      );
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

  setRunning(id: string): Promise<void> {
    // A pause ends with the node's process.
    this.setPaused(id, false);
    return Promise.resolve();
  }

  setPaused(id: string, isPaused: boolean): void {
    this.#proxies.setPaused(id, isPaused);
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
    this.#proxies.cut(links);
    this.#search.setCut(links.length > 0);
  }

  witness(): Promise<ReadonlyMap<string, LinkTraffic>> {
    return Promise.resolve(this.#proxies.traffic());
  }

  async bypasses(): Promise<readonly Bypass[]> {
    return await this.#search.find();
  }

  async probe(link: Link): Promise<boolean> {
    return this.#proxies.passes(link);
  }

  async stop(): Promise<void> {
    this.#search.stop();
    await this.#proxies.stop();
  }

  /** The names of a node's ports that have proxies. */
  #proxied(id: string): readonly string[] {
    const { system } = this.#options;
    return system.ports === undefined ? ['peer'] : tcpPortsOf(system, id).map(({ name }) => name);
  }

  #throughProxies(link: Link): NodeLocation {
    const node = this.listenAt(link.to);
    if (link.from === link.to) return node;
    const proxies = this.#proxied(link.to).map(
      (name, index) => [name, this.#proxies.port(link, index)] as const,
    );
    return { ...node, ports: { ...node.ports, ...Object.fromEntries(proxies) } };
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
