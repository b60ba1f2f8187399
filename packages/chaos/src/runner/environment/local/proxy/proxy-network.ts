import {
  covers,
  coversConnection,
  type LinkAction,
  type LinkRule,
  type LinkRules,
  type PortLink,
} from '../../controls/network/link-rules.ts';
import type { LinkTraffic, Link } from '../../environment.ts';
import { keyOf } from '../../link-key.ts';
import type { Channel } from './connection.ts';
import { LinkProxy, type Destination, type HostPort } from './link-proxy.ts';

interface RuleEntry extends LinkRule {
  count: number;
}

/**
 * A network in this process, with one proxy for each directed link and port. A cut of a → b loses everything that a
 * sends to b, whichever of the two opened the connection. The network does not model TCP's acknowledgements: b's
 * messages still reach a, although a's acknowledgements would not reach b.
 */
export class ProxyNetwork {
  readonly rules: LinkRules = {
    unsupported: async (action) => {
      if (action === 'abandon') return 'a proxy cannot leave a connection half-open';
      return action === 'hide-name' ? 'the nodes look up no names' : undefined;
    },
    add: async (id, rule) => this.#addRule(id, rule),
    count: async (id) => this.#rules.get(id)?.count ?? 0,
    callers: async () => [...this.#links].flatMap(([proxy, link]) => (proxy.wasDialled ? link : [])),
    remove: async (id) => {
      if (this.#rules.delete(id)) this.#changed();
    },
  };
  readonly #rules = new Map<string, RuleEntry>();
  /** The link on which each proxy is dialled, with the port of its destination. */
  readonly #links = new Map<LinkProxy, PortLink>();
  readonly #destinations = new Map<string, readonly Destination[]>();
  readonly #channels = new Map<string, Channel>();
  readonly #proxies = new Map<string, LinkProxy[]>();
  #cut: ReadonlySet<string> = new Set();

  /** Adds a node, and starts proxies in both directions between it and each existing node. */
  async add(node: string, ...targets: readonly HostPort[]): Promise<void> {
    const destinations = targets.map((target): Destination => ({
      ...target,
      hasListened: false,
      state: 'running',
    }));
    for (const [other, where] of this.#destinations) {
      await this.#listen({ from: node, to: other }, where);
      await this.#listen({ from: other, to: node }, destinations);
    }
    this.#destinations.set(node, destinations);
  }

  /** The loopback port at which `from` reaches `to`. `index` selects one of the targets that `to` was added with. */
  port(link: Link, index = 0): number {
    return (this.#proxiesOf(link)[index] as LinkProxy).port;
  }

  setPaused(node: string, isPaused: boolean): void {
    for (const destination of this.#destinations.get(node) ?? [])
      destination.state = isPaused ? 'paused' : 'running';
    for (const [proxy, { to }] of this.#links) if (to === node) proxy.pauseChanged();
  }

  /** Cuts exactly these links. */
  cut(links: readonly Link[]): void {
    for (const link of links) this.#proxiesOf(link);
    this.#cut = new Set(links.map(keyOf));
    for (const { carried } of this.#channels.values()) carried.arrived = carried.lost = 0;
    this.#changed();
  }

  /** The nodes' own traffic since the last cut, by direction, regardless of which side dialled. */
  traffic(): ReadonlyMap<string, LinkTraffic> {
    return new Map([...this.#channels].map(([key, { carried }]) => [key, { ...carried }]));
  }

  /** Whether the proxies forward traffic from `from` to `to`. */
  passes(link: Link): boolean {
    this.#proxiesOf(link);
    return this.#channel(link).isOpen();
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#proxies.values()].flat().map((proxy) => proxy.close()));
    this.#proxies.clear();
    this.#links.clear();
  }

  async #listen({ from, to }: Link, destinations: readonly Destination[]): Promise<void> {
    const proxies = destinations.map((destination) => {
      const link = { from, to, port: destination.port };
      const channels = {
        forward: this.#portChannel(link),
        backward: this.#portChannel({ ...link, from: to, to: from }),
      };
      const proxy = new LinkProxy(destination, channels, () => this.#countFor('reset', link));
      this.#links.set(proxy, link);
      return proxy;
    });
    for (const link of [
      { from, to },
      { from: to, to: from },
    ])
      this.#channel(link);
    this.#proxies.set(keyOf({ from, to }), proxies);
    for (const proxy of proxies) await proxy.listen();
  }

  #addRule(id: string, rule: LinkRule): void {
    for (const link of rule.links) this.#proxiesOf(link);
    const entry = { ...rule, count: this.#rules.get(id)?.count ?? 0 };
    this.#rules.set(id, entry);
    if (rule.action === 'drop') return;
    for (const [proxy, link] of this.#links)
      if (coversConnection(rule.links, link)) entry.count += proxy.resetConnections();
  }

  #rulesFor(action: LinkAction, link: PortLink): RuleEntry[] {
    const applies = action === 'drop' ? covers : coversConnection;
    return [...this.#rules.values()].filter((rule) => rule.action === action && applies(rule.links, link));
  }

  /** Adds one to the count of each rule with this action on this link, and returns whether there is such a rule. */
  #countFor(action: LinkAction, link: PortLink): boolean {
    const rules = this.#rulesFor(action, link);
    for (const rule of rules) rule.count += 1;
    return rules.length > 0;
  }

  #changed(): void {
    for (const proxy of this.#links.keys()) proxy.changed();
  }

  /** The part of a channel that leads to or from one port. */
  #portChannel(link: PortLink): Channel {
    const whole = this.#channel(link);
    return {
      isOpen: () => whole.isOpen() && this.#rulesFor('drop', link).length === 0,
      carried: whole.carried,
      onLoss: () => void this.#countFor('drop', link),
    };
  }

  #channel(link: Link): Channel {
    const key = keyOf(link);
    const channel = this.#channels.get(key) ?? {
      isOpen: () => !this.#cut.has(key),
      carried: { arrived: 0, lost: 0 },
    };
    this.#channels.set(key, channel);
    return channel;
  }

  #proxiesOf(link: Link): readonly LinkProxy[] {
    const proxies = this.#proxies.get(keyOf(link));
    if (proxies === undefined)
      throw new RangeError(`expected a link between two nodes, found ${keyOf(link)}`);
    return proxies;
  }
}
