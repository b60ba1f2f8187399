import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';

import type { Cancel, Clock } from '@seaworthy/core';
import { NATIVE_PATH, NATIVE_PROTOCOL, type Welcome } from '@seaworthy/client/wire';
import { WebSocketServer } from 'ws';

import { usageOf } from '../../admission/client-credit.ts';
import { Pace } from '../../admission/tick-budget.ts';
import { visitorOf, type Visitor } from '../../service/auth/caller.ts';
import type { KvService } from '../../service/kv-service.ts';
import { isForeign } from '../http/browsers.ts';
import { HttpError } from '../http/http-error.ts';
import { rawAnswer } from '../http/raw-response.ts';
import type { ClientSocket } from './client-socket.ts';
import { CLOSE, NativeConnection, REQUESTS_PER_TURN } from './native-connection.ts';
import { SentAway } from './recent-redirects.ts';
import { webClientSocket } from './web-client-socket.ts';

const CHECK_MS = 10_000;
const CLOSE_MS = 1000;

export interface NativeDoorOptions {
  readonly service: KvService;
  readonly clock: Clock;
  /** What a client is told first. */
  readonly welcome: () => Omit<Welcome, 'limits' | 'leaderUrl'>;
  /** Called when a connection was ended for what came over it. */
  readonly onOffence?: (offence: Offence) => void;
}

export interface Offence {
  readonly remote: string;
  /** WebSocket close code. */
  readonly code: number;
  readonly reason: string;
}

/** The native protocol: WebSockets with many requests in flight, in binary frames. */
export class NativeDoor {
  readonly #options: NativeDoorOptions;
  readonly #server: WebSocketServer;
  readonly #connections = new Map<ClientSocket, NativeConnection>();
  readonly #sentAway: SentAway;
  readonly #pace: Pace;
  readonly #modestPace: Pace;
  #cancelCheck: Cancel = () => undefined;
  #whenEmpty: (() => void)[] = [];
  #closing = false;

  constructor(options: NativeDoorOptions) {
    this.#options = options;
    this.#sentAway = new SentAway(options.clock);
    this.#pace = new Pace(options.service.rightOfWay, REQUESTS_PER_TURN);
    this.#modestPace = new Pace(options.clock, REQUESTS_PER_TURN);
    this.#server = new WebSocketServer({
      noServer: true,
      clientTracking: false,
      perMessageDeflate: false,
      autoPong: false,
      // Whatever else the client speaks, and in whatever order it says so.
      handleProtocols: () => NATIVE_PROTOCOL,
      maxPayload: options.service.limits.frameBytes,
    });
    this.#server.on('wsClientError', (error, socket) => refuseUpgrade(socket, 400, error.message));
    this.#scheduleCheck();
  }

  /** Number of open connections. */
  get connections(): number {
    return this.#connections.size;
  }

  /** Takes over a connection that asks for a WebSocket, or refuses it in HTTP. */
  upgrade(
    request: IncomingMessage,
    socket: Duplex,
    head: Buffer,
    onOpen: (connection: NativeConnection) => void = () => undefined,
  ): void {
    socket.on('error', () => socket.destroy());
    const refused = this.#whyRefused(request);
    if (refused !== null) return refuseUpgrade(socket, ...refused);
    const { remoteAddress = '', remotePort } = request.socket;
    const isOutside = !this.#options.service.isAdvertised(request.headers.host);
    this.#server.handleUpgrade(request, socket, head, (webSocket) => {
      const client = webClientSocket(webSocket, {
        stream: socket,
        remote: `${remoteAddress}:${remotePort}`,
        memory: this.#options.service.memory,
        backlog: this.#options.service.rightOfWay,
        maxFrameBytes: this.#options.service.limits.frameBytes,
      });
      onOpen(this.#serve(client, isOutside ? remoteAddress : null, visitorOf(request, 'websocket')));
    });
  }

  /**
   * Serves a client whose connection stands. `outside`: where it comes from, if it does not use the address that this server
   * advertises, so that those of the other servers may be of no use to it either. `visitor`: default somebody unknown.
   */
  accept(
    socket: ClientSocket,
    outside: string | null = null,
    visitor: Visitor = { door: 'websocket', from: socket.remote, usage: usageOf(socket) },
  ): void {
    this.#serve(socket, outside, visitor);
  }

  #serve(socket: ClientSocket, outside: string | null, visitor: Visitor): NativeConnection {
    const { service, clock, welcome, onOffence } = this.#options;
    const connection = new NativeConnection({
      socket,
      service,
      visitor,
      clock,
      pace: this.#pace,
      modestPace: this.#modestPace,
      welcome: { ...welcome(), leaderUrl: service.leaderUrl, limits: service.limits },
      passOn: outside !== null && this.#sentAway.has(outside),
      onSentAway: () => {
        if (outside !== null) this.#sentAway.add(outside);
      },
      onOffence: (code, reason) => onOffence?.({ remote: socket.remote, code, reason }),
      onClose: () => {
        this.#connections.delete(socket);
        if (this.#connections.size === 0) for (const resolve of this.#whenEmpty.splice(0)) resolve();
      },
    });
    this.#connections.set(socket, connection);
    return connection;
  }

  /** Sends what is ready, says good-bye to every client, and resolves when all connections are gone. */
  async close(): Promise<void> {
    this.#closing = true;
    this.#cancelCheck();
    for (const [socket, connection] of this.#connections) {
      connection.close(CLOSE.goingAway, 'the server is stopping');
      this.#options.clock.schedule(CLOSE_MS, () => socket.terminate());
    }
    if (this.#connections.size > 0) await new Promise<void>((resolve) => this.#whenEmpty.push(resolve));
  }

  #whyRefused(request: IncomingMessage): [status: number, message: string] | null {
    const path = (request.url ?? '').split('?')[0];
    const protocols = (request.headers['sec-websocket-protocol'] ?? '').split(',').map((name) => name.trim());
    if (path !== NATIVE_PATH) return [404, `expected a WebSocket at ${NATIVE_PATH}, not at ${path}`];
    if (!protocols.includes(NATIVE_PROTOCOL)) return [400, `expected the sub-protocol ${NATIVE_PROTOCOL}`];
    if (isForeign(request)) return [403, 'connections from web pages of other origins are refused'];
    if (this.#closing) return [503, 'this server is stopping'];
    return null;
  }

  #scheduleCheck(): void {
    this.#cancelCheck = this.#options.clock.schedule(CHECK_MS, () => {
      for (const connection of this.#connections.values()) connection.check();
      this.#sentAway.forget();
      this.#scheduleCheck();
    });
  }
}

function refuseUpgrade(socket: Duplex, status: number, message: string): void {
  const code = status === 503 ? 'shutting_down' : 'invalid_request';
  socket.end(rawAnswer(new HttpError(code, message, { status })));
}
