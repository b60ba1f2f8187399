import { IncomingMessage } from 'node:http';

/**
 * A request that accepts an upgrade only to WebSocket. Java's HTTP client and `curl --http2` offer `Upgrade: h2c` with
 * ordinary requests. In Node.js 20, the only way to decline that offer is to override the `upgrade` property, which the
 * HTTP parser sets and reads.
 */
export class ClientRequest extends IncomingMessage {
  /** This field has no initializer, because the constructor of `IncomingMessage` already sets it. */
  declare private offersUpgrade: boolean;

  get upgrade(): boolean {
    return this.offersUpgrade && (this.method === 'CONNECT' || /websocket/i.test(this.headers.upgrade ?? ''));
  }

  set upgrade(isOffered: boolean) {
    this.offersUpgrade = isOffered;
  }
}
