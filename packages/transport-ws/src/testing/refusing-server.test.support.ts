import { createServer, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';

import type { TransportTls } from '../connection/tls.ts';

/** A server that refuses every WebSocket upgrade, as a node does for a path that it does not know. */
export class RefusingServer {
  /** The number of upgrade requests so far. */
  requests = 0;
  readonly #server: Server;

  constructor(status: number, tls?: TransportTls) {
    this.#server = tls === undefined ? createServer() : createTlsServer(tls.server);
    this.#server.on('upgrade', (_request, socket) => {
      this.requests++;
      socket.on('error', () => undefined);
      socket.end(`HTTP/1.1 ${status} No\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`);
    });
  }

  async open(): Promise<void> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
  }
}
