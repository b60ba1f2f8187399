import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';

import type { Cancel, Clock } from '@seaworthy/core';
import {
  authorizationIn,
  NATIVE_PATH,
  NATIVE_PROTOCOL,
  PARTS_PROTOCOL,
  type Welcome,
} from '@seaworthy/client/wire';
import { WebSocketServer } from 'ws';

import { creditOf } from '../../admission/client-credit.ts';
import { TickBudget } from '../../admission/tick-budget.ts';
import { callerOf, isOfAllowedOrigin, type Caller } from '../../service/auth/caller.ts';
import type { KvService } from '../../service/kv-service.ts';
import { remoteOf } from '../../util/remote-address.ts';
import { refuseUnknownOptions } from '../../util/unknown-options.ts';
import { isCrossOrigin } from '../http/browsers.ts';
import { HttpError } from '../http/http-error.ts';
import { rawResponse } from '../http/raw-response.ts';
import type { ClientSocket } from './client-socket.ts';
import { CLOSE } from './close-codes.ts';
import { NativeConnection, REQUESTS_PER_TICK } from './native-connection.ts';
import { RecentRedirects } from './recent-redirects.ts';
import { webClientSocket } from './web-client-socket.ts';

const CHECK_MS = 10_000;
const CLOSE_MS = 1000;

export interface NativeApiOptions {
  readonly service: KvService;
  readonly clock: Clock;
  /** The content of the handshake frame, which each client receives first. */
  readonly welcome: () => Omit<Welcome, 'limits' | 'leaderUrl'>;
  /** Called when a connection is closed for a protocol violation. */
  readonly onViolation?: (violation: ProtocolViolation) => void;
}

export interface ProtocolViolation {
  readonly remote: string;
  /** WebSocket close code. */
  readonly code: number;
  readonly reason: string;
}

/** The native protocol: WebSockets with many requests in flight, in binary frames. */
export class NativeApi {
  readonly #options: NativeApiOptions;
  readonly #server: WebSocketServer;
  readonly #connections = new Map<ClientSocket, NativeConnection>();
  readonly #redirects: RecentRedirects;
  readonly #budget: TickBudget;
  readonly #lightBudget: TickBudget;
  #cancelCheck: Cancel = () => undefined;
  #whenEmpty: (() => void)[] = [];
  #closing = false;

  constructor(options: NativeApiOptions) {
    refuseUnknownOptions(
      'NativeApi',
      options,
      { service: true, clock: true, welcome: true, onViolation: true },
      new Map([['onOffence', 'onViolation']]),
    );
    this.#options = options;
    this.#redirects = new RecentRedirects(options.clock);
    this.#budget = new TickBudget(options.service.bulkThrottle, REQUESTS_PER_TICK);
    this.#lightBudget = new TickBudget(options.clock, REQUESTS_PER_TICK);
    this.#server = new WebSocketServer({
      noServer: true,
      clientTracking: false,
      perMessageDeflate: false,
      autoPong: false,
      // Select the native protocol whatever other sub-protocols the client offers, in any order.
      handleProtocols: () => NATIVE_PROTOCOL,
      maxPayload: options.service.limits.frameBytes,
    });
    this.#server.on('wsClientError', (error, socket) => refuseUpgrade(socket, 400, error.message));
    this.#scheduleCheck();
  }

  /** @internal The memory guard, which the listener uses to admit the connections of all APIs. */
  get memoryGuard(): KvService['memoryGuard'] {
    return this.#options.service.memoryGuard;
  }

  /** Number of open connections. */
  get connections(): number {
    return this.#connections.size;
  }

  /** @internal Whether a client that is still connected has sent a request within the last `ms`. */
  wasUsedWithin(ms: number): boolean {
    const since = this.#options.clock.monotonicNow() - ms;
    return [...this.#connections.values()].some(({ lastRequestAt }) => (lastRequestAt ?? since) > since);
  }

  /** Takes over a connection that asks for a WebSocket, or refuses it with an HTTP error. */
  upgrade(
    request: IncomingMessage,
    socket: Duplex,
    head: Buffer,
    onOpen: (connection: NativeConnection) => void = () => undefined,
  ): void {
    socket.on('error', () => socket.destroy());
    const refused = this.#whyRefused(request);
    if (refused !== null) return refuseUpgrade(socket, ...refused);
    const { remoteAddress = '' } = request.socket;
    const isOutside = !this.#options.service.isAdvertised(request.headers.host);
    this.#server.handleUpgrade(request, socket, head, (webSocket) => {
      const client = webClientSocket(webSocket, {
        stream: socket,
        remote: remoteOf(request.socket),
        memory: this.#options.service.memory,
        scheduler: this.#options.service.bulkThrottle,
        maxFrameBytes: this.#options.service.limits.frameBytes,
        clock: this.#options.clock,
        takesParts: protocolsOf(request).includes(PARTS_PROTOCOL),
      });
      onOpen(this.#serve(client, isOutside ? remoteAddress : null, webSocketCallerOf(request)));
    });
  }

  /**
   * Serves an established connection. `outside` is the client's address if the client did not connect to this server's
   * advertised address. Such a client may be unable to reach the advertised addresses of the other servers. `caller`
   * defaults to an anonymous client.
   */
  accept(
    socket: ClientSocket,
    outside: string | null = null,
    caller: Caller = { door: 'websocket', from: socket.remote, credit: creditOf(socket) },
  ): void {
    this.#serve(socket, outside, caller);
  }

  #serve(socket: ClientSocket, outside: string | null, caller: Caller): NativeConnection {
    const { service, clock, welcome, onViolation } = this.#options;
    const connection = new NativeConnection({
      socket,
      service,
      caller,
      clock,
      budget: this.#budget,
      lightBudget: this.#lightBudget,
      welcome: { ...welcome(), leaderUrl: service.leaderUrl, limits: service.limits },
      forwardWrites: outside !== null && this.#redirects.has(outside),
      onRedirect: () => {
        if (outside !== null) this.#redirects.add(outside);
      },
      onViolation: (code, reason) => onViolation?.({ remote: socket.remote, code, reason }),
      onClose: () => {
        this.#connections.delete(socket);
        if (this.#connections.size === 0) for (const resolve of this.#whenEmpty.splice(0)) resolve();
      },
    });
    this.#connections.set(socket, connection);
    return connection;
  }

  /** Flushes pending replies, closes every connection gracefully, and resolves when all are closed. */
  async close(): Promise<void> {
    this.#closing = true;
    this.#cancelCheck();
    for (const connection of this.#connections.values())
      connection.close(CLOSE.goingAway, 'the server is stopping');
    if (this.#connections.size === 0) return;
    const cancel = this.#options.clock.schedule(CLOSE_MS, () => {
      for (const socket of this.#connections.keys()) socket.terminate();
    });
    await new Promise<void>((resolve) => this.#whenEmpty.push(resolve));
    cancel();
  }

  #whyRefused(request: IncomingMessage): [status: number, message: string] | null {
    const path = (request.url ?? '').split('?')[0];
    if (path !== NATIVE_PATH) return [404, `expected a WebSocket at ${NATIVE_PATH}, not at ${path}`];
    if (!protocolsOf(request).includes(NATIVE_PROTOCOL))
      return [400, `expected the sub-protocol ${NATIVE_PROTOCOL}`];
    if (isCrossOrigin(request) && !isOfAllowedOrigin(request))
      return [403, 'connections from web pages of other origins are refused; see --allowed-origins'];
    if (this.#closing) return [503, 'this server is stopping'];
    return null;
  }

  #scheduleCheck(): void {
    this.#cancelCheck = this.#options.clock.schedule(CHECK_MS, () => {
      for (const connection of this.#connections.values()) connection.check();
      this.#redirects.forget();
      this.#scheduleCheck();
    });
  }
}

function protocolsOf({ headers }: IncomingMessage): string[] {
  return (headers['sec-websocket-protocol'] ?? '').split(',').map((name) => name.trim());
}

function webSocketCallerOf(request: IncomingMessage): Caller {
  const caller = callerOf(request, 'websocket');
  // A web page cannot set the Authorization header of a WebSocket. If a page's request has the header anyway, the
  // browser has added a remembered password, which must be ignored.
  const header = isOfAllowedOrigin(request) ? undefined : caller.authorization;
  return { ...caller, authorization: authorizationIn(protocolsOf(request)) ?? header };
}

function refuseUpgrade(socket: Duplex, status: number, message: string): void {
  const code = status === 503 ? 'shutting_down' : 'invalid_request';
  socket.end(rawResponse(new HttpError(code, message, { status })));
}
