import type { LinkTraffic, Link } from '../../environment.ts';
import { keyOf } from '../../link-key.ts';
import type { Channel } from './connection.ts';
import { LinkProxy, type Destination, type HostPort } from './link-proxy.ts';

/**
 * A network of one proxy per directed link and port, in this process. A cut of a → b loses all that a sends to b: on the
 * connections that a dialled, and on those that b dialled. It does not model what TCP does underneath: b's own
 * messages to a still arrive though a's acknowledgements do not reach b.
 */
export class ProxyNetwork {
  readonly #destinations = new Map<string, readonly Destination[]>();
  readonly #channels = new Map<string, Channel>();
  readonly #proxies = new Map<string, LinkProxy[]>();
  #cut: ReadonlySet<string> = new Set();

  /** Listens for every pair of a new node and one that is there. */
  async add(node: string, ...targets: readonly HostPort[]): Promise<void> {
    const destinations = targets.map((target) => ({ ...target, hasListened: false }));
    for (const [other, where] of this.#destinations) {
      await this.#listen({ from: node, to: other }, where);
      await this.#listen({ from: other, to: node }, destinations);
    }
    this.#destinations.set(node, destinations);
  }

  /** The port of the loopback at which `from` finds the target of `to` with this index. */
  port(link: Link, index = 0): number {
    return (this.#proxiesOf(link)[index] as LinkProxy).port;
  }

  /** Cuts exactly these links. */
  cut(links: readonly Link[]): void {
    for (const link of links) this.#proxiesOf(link);
    this.#cut = new Set(links.map(keyOf));
    for (const { carried } of this.#channels.values()) carried.arrived = carried.lost = 0;
    for (const proxy of [...this.#proxies.values()].flat()) proxy.changed();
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
  }

  async #listen({ from, to }: Link, destinations: readonly Destination[]): Promise<void> {
    const channels = {
      forward: this.#channel({ from, to }),
      backward: this.#channel({ from: to, to: from }),
    };
    const proxies = destinations.map((destination) => new LinkProxy(destination, channels));
    this.#proxies.set(keyOf({ from, to }), proxies);
    for (const proxy of proxies) await proxy.listen();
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
