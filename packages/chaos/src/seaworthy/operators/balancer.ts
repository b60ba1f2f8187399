import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

/**
 * A load balancer on this machine. It passes each TCP connection to the next node in turn, even if that node is down.
 */
export class Balancer {
  readonly #server: Server;
  readonly #targets: readonly URL[];
  readonly #sockets = new Set<Socket>();
  #next = 0;

  private constructor(clientUrls: readonly string[]) {
    this.#targets = clientUrls.map((url) => new URL(url));
    this.#server = createServer((socket) => this.#relay(socket));
  }

  static async open(clientUrls: readonly string[]): Promise<Balancer> {
    const balancer = new Balancer(clientUrls);
    await once(balancer.#server.listen(0, '127.0.0.1'), 'listening');
    return balancer;
  }

  /** As `host:port`. */
  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #relay(client: Socket): void {
    const { hostname, port } = this.#targets[this.#next++ % this.#targets.length] as URL;
    const node = connect(Number(port), hostname);
    this.#pipe(client, node);
    this.#pipe(node, client);
  }

  #pipe(from: Socket, to: Socket): void {
    this.#sockets.add(from);
    from.on('close', () => this.#sockets.delete(from));
    from.on('error', () => to.destroy());
    from.pipe(to);
  }
}
