import type { LinkTraffic, Link } from '../environment.ts';
import { keyOf } from '../link-key.ts';
import type { Channel } from './connection.ts';
import { LinkProxy, type Destination, type HostPort } from './link-proxy.ts';

/**
 * A network of one proxy per directed link, in this process. A cut of a → b loses all that a sends to b: on the
 * connections that a dialled, and on those that b dialled. It does not model what TCP does underneath: b's own
 * messages to a still arrive though a's acknowledgements do not reach b.
 */
export class ProxyNetwork {
  readonly #destinations = new Map<string, Destination>();
  readonly #channels = new Map<string, Channel>();
  readonly #proxies = new Map<string, LinkProxy>();
  #cut: ReadonlySet<string> = new Set();

  /** Listens for every pair of a new node and one that is there. */
  async add(node: string, target: HostPort): Promise<void> {
    const destination = { ...target, hasListened: false };
    for (const [other, where] of this.#destinations) {
      await this.#listen({ from: node, to: other }, where);
      await this.#listen({ from: other, to: node }, destination);
    }
    this.#destinations.set(node, destination);
  }

  /** Where `from` finds `to`. */
  address(link: Link): string {
    return `127.0.0.1:${this.port(link)}`;
  }

  /** The port of the loopback at which `from` finds `to`. */
  port(link: Link): number {
    return this.#proxy(link).port;
  }

  /** Cuts exactly these links. */
  cut(links: readonly Link[]): void {
    for (const link of links) this.#proxy(link);
    this.#cut = new Set(links.map(keyOf));
    for (const { carried } of this.#channels.values()) carried.arrived = carried.lost = 0;
    for (const proxy of this.#proxies.values()) proxy.changed();
  }

  /** The nodes' own traffic since the last cut, by direction, regardless of which side dialled. */
  traffic(): ReadonlyMap<string, LinkTraffic> {
    return new Map([...this.#channels].map(([key, { carried }]) => [key, { ...carried }]));
  }

  /** Whether the proxies forward traffic from `from` to `to`. */
  passes(link: Link): boolean {
    this.#proxy(link);
    return this.#channel(link).isOpen();
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#proxies.values()].map((proxy) => proxy.close()));
    this.#proxies.clear();
  }

  async #listen({ from, to }: Link, destination: Destination): Promise<void> {
    const proxy = new LinkProxy(destination, {
      forward: this.#channel({ from, to }),
      backward: this.#channel({ from: to, to: from }),
    });
    await proxy.listen();
    this.#proxies.set(keyOf({ from, to }), proxy);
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

  #proxy(link: Link): LinkProxy {
    const proxy = this.#proxies.get(keyOf(link));
    if (proxy === undefined) throw new RangeError(`expected a link between two nodes, found ${keyOf(link)}`);
    return proxy;
  }
}
