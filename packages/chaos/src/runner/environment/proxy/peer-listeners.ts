import { once } from 'node:events';
import { createServer, Socket, type AddressInfo } from 'node:net';

import { poll } from '../../../util/retry.ts';
import type { Link } from '../environment.ts';
import { recordDialledPort } from './dialled-port.ts';
import type { HostPort } from './forwarder.ts';
import type { ImpairedLinks } from './impaired-links.ts';

const STARTUP = { timeoutMs: 3000, intervalMs: 20 };
const ignore = (): void => undefined;

/** A link between two nodes, with the address at which `to` listens. */
export type PeerLink = Link & HostPort;

/**
 * The ports at which nodes reach each other. Unlike a `Forwarder`, they listen even while their target is down. A
 * forwarder polls to learn that its target is back, so it would refuse a node whose peer already listens, and the peer
 * would see connections that no node has made.
 */
export class PeerListeners {
  /** The links on which a node has dialled. */
  readonly dialled: Set<PeerLink> = new Set();
  /** The ports from which the proxies have dialled. */
  readonly localPorts: Set<number> = new Set();
  readonly #links: ImpairedLinks;
  /** The ports of the nodes that have ever accepted a connection. */
  readonly #started = new Set<number>();

  constructor(links: ImpairedLinks) {
    this.#links = links;
  }

  /** Returns the port that leads over `link`. */
  async open(link: PeerLink): Promise<number> {
    const options = { allowHalfOpen: true, noDelay: true, pauseOnConnect: true };
    const server = createServer(options, (client) => void this.#forward(link, client.on('error', ignore)));
    await once(server.on('error', ignore).listen(0, link.host), 'listening');
    return (server.address() as AddressInfo).port;
  }

  async #forward(link: PeerLink, client: Socket): Promise<void> {
    this.dialled.add(link);
    const connected = await poll(() => this.#reachStartingNode(link), STARTUP);
    if (connected instanceof Socket) return this.#links.carry(link, client, connected, ignore);
    const node = this.#socketTo(link);
    this.#links.carry(link, client, node, () => node.connect(link.port, link.host));
  }

  /**
   * The dialling node already believes that it is connected, and may have written data, so its connection waits for a
   * peer that is still starting. Returns false to try again, and true if there is nothing to wait for.
   */
  async #reachStartingNode(link: PeerLink): Promise<Socket | boolean> {
    if (this.#started.has(link.port) || this.#links.isCut(link)) return true;
    const node = this.#socketTo(link).connect(link.port, link.host);
    return await once(node, 'connect').then(
      () => node,
      () => false,
    );
  }

  #socketTo({ port }: PeerLink): Socket {
    return recordDialledPort(new Socket({ allowHalfOpen: true }), this.localPorts)
      .setNoDelay()
      .on('error', ignore)
      .once('connect', () => this.#started.add(port));
  }
}
