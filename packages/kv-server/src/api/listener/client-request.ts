import { IncomingMessage } from 'node:http';

/**
 * A request that accepts an upgrade only to WebSocket. Java's HTTP client and `curl --http2` offer `Upgrade:
 * h2c` with ordinary requests, and the only way to decline that in Node 20 is this property, which its parser
 * sets and reads.
 */
export class ClientRequest extends IncomingMessage {
  /** Set while the constructor of Node's class runs. */
  declare private offersUpgrade: boolean;

  get upgrade(): boolean {
    return this.offersUpgrade && (this.method === 'CONNECT' || /websocket/i.test(this.headers.upgrade ?? ''));
  }

  set upgrade(isOffered: boolean) {
    this.offersUpgrade = isOffered;
  }
}
