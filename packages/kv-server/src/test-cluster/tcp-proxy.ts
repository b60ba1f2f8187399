import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

const LOOPBACK = '127.0.0.1';

/**
 * A port on loopback that forwards to a node. The proxy keeps its port while the node is down, so an address stays valid
 * across a restart and no other program can take it meanwhile.
 */
export class TcpProxy {
  readonly #server = createServer({ noDelay: true }, (socket) => this.#forward(socket));
  readonly #sockets = new Set<Socket>();
  readonly #target: () => number | null;
  #isCut = false;
  #url = '';

  private constructor(target: () => number | null) {
    this.#target = target;
  }

  /** `target` returns the port of the node, or null while it is down. */
  static async open(target: () => number | null): Promise<TcpProxy> {
    const proxy = new TcpProxy(target);
    await once(proxy.#server.listen(0, LOOPBACK), 'listening');
    proxy.#url = `http://${LOOPBACK}:${(proxy.#server.address() as AddressInfo).port}`;
    return proxy;
  }

  get url(): string {
    return this.#url;
  }

  /** Ends all connections, and keeps ending new connections until {@link heal} is called. */
  cut(): void {
    this.#isCut = true;
    this.disconnect();
  }

  heal(): void {
    this.#isCut = false;
  }

  disconnect(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  async close(): Promise<void> {
    this.cut();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #forward(client: Socket): void {
    const port = this.#isCut ? null : this.#target();
    if (port === null) return void client.destroy();
    const node = connect({ host: LOOPBACK, port, noDelay: true });
    this.#pipe(client, node);
    this.#pipe(node, client);
  }

  #pipe(from: Socket, to: Socket): void {
    this.#sockets.add(from);
    from.on('error', () => to.destroy());
    from.on('close', () => {
      this.#sockets.delete(from);
      to.destroySoon();
    });
    from.pipe(to);
  }
}
