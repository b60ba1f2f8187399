import { once } from 'node:events';
import { createServer, type AddressInfo, type Server } from 'node:net';

import { TcpProxy } from '../../../packages/kv-server/src/test-cluster/tcp-proxy.ts';

/** Whether a link that is cut closes new connections, or leaves them without an answer. */
export type Cut = 'closed' | 'silent';

/** The only way from an archiver to a node or to the object store. */
export class Link {
  /** How often the archiver has tried to connect. */
  attempts = 0;
  readonly #silent: Server = createServer((socket) => socket.on('error', () => undefined).resume());
  #proxy!: TcpProxy;
  #cut: Cut | null = null;

  static async open(port: number): Promise<Link> {
    const link = new Link();
    await once(link.#silent.listen(0, '127.0.0.1'), 'listening');
    const ports = { closed: null, silent: (link.#silent.address() as AddressInfo).port };
    link.#proxy = await TcpProxy.open(() => {
      link.attempts++;
      return link.#cut === null ? port : ports[link.#cut];
    });
    return link;
  }

  get url(): string {
    return this.#proxy.url;
  }

  /** Cuts the link, or heals it with null. Both end its connections, perhaps between a request and its answer. */
  set(cut: Cut | null): void {
    this.#cut = cut;
    this.#proxy.disconnect();
  }

  async close(): Promise<void> {
    await this.#proxy.close();
    await this.#silent[Symbol.asyncDispose]();
  }
}
