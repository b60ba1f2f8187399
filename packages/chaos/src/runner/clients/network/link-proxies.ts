import { ChaosError } from '../../../errors.ts';
import type { ClientBytes, ClientLinks } from '../../environment/controls/network/client-link.ts';
import {
  coversConnection,
  TEST,
  type LinkRule,
  type LinkRules,
  type PortLink,
} from '../../environment/controls/network/link-rules.ts';
import type { TrafficControl } from '../../environment/controls/network/traffic.ts';
import { endpointOf, listenPortOf } from '../../environment/endpoint.ts';
import type { Environment, NodeAddress, Route } from '../../environment/environment.ts';
import { freePorts } from '../../environment/free-ports.ts';
import { portsOf } from '../../environment/node-context.ts';
import type { NodeChange } from '../../environment/proxy/forwarder.ts';
import { ProxyProcess } from '../../environment/proxy/proxy-process.ts';
import type { ProxyPlan } from '../../environment/proxy/proxy-program.ts';
import { HiddenNames } from './hidden-names.ts';
import { LOOPBACK } from './route-hook.ts';

/** Puts a proxy in front of every TCP port of the nodes, so that faults can act on the traffic of the test or its clients. */
export class LinkProxies implements ClientLinks {
  readonly hiddenNames: HiddenNames = new HiddenNames();
  readonly rules: LinkRules = {
    unsupported: () => Promise.resolve(undefined),
    add: async (id, rule) => {
      if (rule.action === 'hide-name') this.#hideNames(id, rule);
      else await this.#carrier(rule.links).call('addRule', id, rule);
    },
    count: async (id) => this.hiddenNames.count(id) + ((await this.#process?.call('countRule', id)) ?? 0),
    remove: async (id) => {
      this.hiddenNames.reveal(id);
      await this.#process?.call('removeRule', id);
    },
  };
  readonly traffic: TrafficControl = {
    unsupported: () => Promise.resolve(undefined),
    shape: async (id, links, shape) => await this.#carrier(links).call('shape', id, links, shape),
    measure: async (id) => {
      const traffic = await this.#process?.call('measure', id);
      if (traffic === undefined)
        throw new RangeError(`expected the id of a shape that is in force, found ${id}`);
      return traffic;
    },
    unshape: async (id) => await this.#process?.call('unshape', id),
  };
  readonly #plans: ProxyPlan[] = [];
  /**
   * Routes for the addresses that clients would use without proxies, since a node may advertise exactly such an
   * address.
   */
  readonly #direct: Route[] = [];
  #process: ProxyProcess | undefined;

  async open({ name: kind, nodes, system, routes = [] }: Environment): Promise<void> {
    // A container engine publishes a port through its userland proxy.
    const isRelay = kind === 'compose' || kind === 'docker';
    const endpoints = nodes.map(endpointOf);
    const taken = [
      ...routes.map(({ published }) => published),
      ...endpoints.flatMap(({ ports }) => Object.values(ports)),
    ];
    const plans: ProxyPlan[] = [];
    for (const { id: node, host, peerHost, ports } of endpoints) {
      const own = routes.filter((route) => route.node === node);
      const specs =
        own.length > 0
          ? own
          : portsOf(system, node).map(({ name, protocol }) => ({ protocol, published: ports[name] }));
      const targets = new Set(
        specs.flatMap(({ protocol, published = [] }) => (protocol === 'tcp' ? published : [])),
      );
      for (const port of targets) {
        const [proxy] = (await freePorts(1, taken)) as [number];
        const listenAt = { host: LOOPBACK, port: proxy };
        plans.push({ node, port: listenPortOf(own, port), listenAt, target: { host, port, isRelay } });
        const [address, name] = host === LOOPBACK ? [host, 'localhost'] : [peerHost, host];
        this.#direct.push({ node, address, names: [name], port, protocol: 'tcp', published: proxy });
      }
    }
    if (plans.length === 0) return;
    this.#process = new ProxyProcess('the proxy between the test and the nodes');
    await this.#process.call('open', plans);
    this.#plans.push(...plans);
  }

  async bytes(): Promise<Record<string, ClientBytes>> {
    return (await this.#process?.call('bytes')) ?? {};
  }

  async breakConnections(node: string): Promise<void> {
    await this.#process?.call('breakConnections', node);
  }

  /**
   * Tells the proxies at once that nodes have stopped or restarted. Without this call, a proxy would notice a stop only
   * at the next connection, and a restart only by polling.
   */
  async follow(nodes: readonly string[], change: NodeChange): Promise<void> {
    await this.#process?.call('follow', nodes, change);
  }

  /** Where clients reach a node. */
  addressOf(node: NodeAddress): NodeAddress {
    const { id, host, port, ports, peerHost } = endpointOf(node);
    // All ports of a node must share one host. If the node's first port has no proxy, as with UDP, and is not on
    // loopback, the node keeps its own address.
    if (host !== LOOPBACK && this.#through(id, port) === port) return node;
    const through = Object.entries(ports).map(([name, each]) => [name, this.#through(id, each)] as const);
    const clientUrl = node.clientUrl.replace(/\/\/[^/]*/, `//${LOOPBACK}:${this.#through(id, port)}`);
    return { ...node, clientUrl, peerHost, ...(node.ports && { ports: Object.fromEntries(through) }) };
  }

  /** The same routes, through the proxies. */
  reroute(routes: readonly Route[]): Route[] {
    return [
      ...routes.map((route) => ({ ...route, published: this.#through(route.node, route.published) })),
      ...this.#direct,
    ];
  }

  async close(): Promise<void> {
    await this.#process?.stop();
  }

  #through(node: string, port: number): number {
    return this.#plans.find((plan) => plan.node === node && plan.target.port === port)?.listenAt.port ?? port;
  }

  /** Throws `fault_unsupported` unless a proxy carries one of the links. */
  #carrier(links: readonly PortLink[]): ProxyProcess {
    const isCarried = this.#plans.some(({ node, port }) =>
      coversConnection(links, { from: TEST, to: node, port }),
    );
    if (isCarried && this.#process !== undefined) return this.#process;
    throw new ChaosError('fault_unsupported', 'faults between the test and a node act only on TCP ports');
  }

  #hideNames(id: string, { links, names = {} }: LinkRule): void {
    this.hiddenNames.hide(
      id,
      links.flatMap(({ to }) => names[to] ?? []),
    );
  }
}
