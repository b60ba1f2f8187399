import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';

import type { Clock } from '@seaworthy/core';
import { WebSocketServer, type WebSocket } from 'ws';

import type { TrackedConnection } from '../../admission/connection-limiter.ts';
import { outputOf } from '../../admission/output-account.ts';
import { isCrossOrigin } from '../http/browsers.ts';
import { HttpError } from '../http/http-error.ts';
import { rawResponse } from '../http/raw-response.ts';
import { MAX_UNREAD_BYTES, MAX_VIEWERS, type LiveFeed } from './live-feed.ts';

const PATH = '/v1/live';
/** The limit is small, because viewers only listen. */
const MAX_MESSAGE_BYTES = 1_024;
const GOING_AWAY = 1001;
/** Timeout of the closing handshake. */
const CLOSE_MS = 500;

/** @internal Serves the lines of `GET /v1/live` over WebSockets, which proxies do not buffer. */
export class LiveSockets {
  readonly #feed: LiveFeed;
  readonly #clock: Clock;
  readonly #server = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: MAX_MESSAGE_BYTES,
  });

  constructor(feed: LiveFeed, clock: Clock) {
    this.#feed = feed;
    this.#clock = clock;
  }

  /** Whether an upgrade request is for the live feed. */
  isFor({ url = '' }: IncomingMessage): boolean {
    return url.split('?')[0] === PATH;
  }

  /** Takes over a connection that asks for a WebSocket, or refuses it with an HTTP error. */
  upgrade(
    request: IncomingMessage,
    socket: Duplex,
    head: Buffer,
    onOpen: (tracked: TrackedConnection) => void = () => undefined,
  ): void {
    socket.on('error', () => socket.destroy());
    const refused = this.#whyRefused(request);
    if (refused !== null) return void socket.end(rawResponse(refused));
    this.#server.handleUpgrade(request, socket, head, (webSocket) => onOpen(this.#serve(webSocket, socket)));
  }

  #whyRefused(request: IncomingMessage): HttpError | null {
    if (isCrossOrigin(request))
      return new HttpError('invalid_request', 'connections from web pages of other origins are refused', {
        status: 403,
      });
    if (this.#feed.viewers < MAX_VIEWERS) return null;
    return new HttpError('busy', `too many consoles are open on this server: ${MAX_VIEWERS}`);
  }

  #serve(webSocket: WebSocket, socket: Duplex): TrackedConnection {
    const end = (): void => {
      leave();
      webSocket.close(GOING_AWAY);
      const cancel = this.#clock.schedule(CLOSE_MS, () => webSocket.terminate());
      webSocket.once('close', cancel);
    };
    const send = (lines: string): void => {
      if (webSocket.bufferedAmount < MAX_UNREAD_BYTES) return webSocket.send(lines);
      outputOf(socket)?.drop(`a console did not read ${MAX_UNREAD_BYTES} bytes`);
      webSocket.terminate();
    };
    // `ws` closes the connection itself.
    webSocket.on('error', () => undefined);
    const leave = this.#feed.join({ send, end });
    webSocket.once('close', leave);
    return { lastRequestAt: this.#clock.monotonicNow(), isWaiting: true, isPaused: false, evict: end };
  }
}
