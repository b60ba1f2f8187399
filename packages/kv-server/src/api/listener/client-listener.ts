import {
  createServer,
  type IncomingMessage,
  type Server,
  type ServerOptions,
  type ServerResponse,
} from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, Server as NetServer, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Server as TlsServer, TLSSocket } from 'node:tls';

import { type Clock, systemClock } from '@seaworthy/core';
import type { Address } from '@seaworthy/replica/internal';
import { acceptPlainToo } from '@seaworthy/transport-ws/internal';

import type { Scheduler } from '../../admission/bulk-throttle.ts';
import { creditOf } from '../../admission/client-credit.ts';
import type { ConnectionLimiter } from '../../admission/connection-limiter.ts';
import { InputThrottle } from '../../admission/input-throttle.ts';
import { ReadThrottle } from '../../admission/read-throttle.ts';
import { TickQueue } from '../../admission/tick-queue.ts';
import { continueOnceRead, UnreadBodies } from '../../admission/unread-bodies.ts';
import {
  followCertificates,
  HANDSHAKE_TIMEOUT_MS,
  serverTls,
  type ListenerTls,
} from '../../tls/client-port.ts';
import { listenAt } from '../../util/listen.ts';
import type { GrpcApi } from '../grpc/grpc-api.ts';
import type { AllowedOrigins } from '../http/allowed-origins.ts';
import { HttpError } from '../http/http-error.ts';
import { rawResponse } from '../http/raw-response.ts';
import type { LiveSockets } from '../live/live-sockets.ts';
import type { NativeApi } from '../native/native-api.ts';
import { Acceptor, MAX_REJECTING } from './acceptor.ts';
import { createHealthServer } from './health-server.ts';
import { handToHttp, sniffProtocol } from './protocol-sniffer.ts';
import { isHealthCheck, requestListener, type Fetch } from './request-listener.ts';

export interface ClientListenerOptions {
  readonly host: string;
  /** The port. 0 selects any free port. */
  readonly port: number;
  /**
   * Handles a request. `bindings.incoming` is the Node.js request, which Hono's `fetch` takes as part of its
   * environment.
   */
  readonly fetch: Fetch;
  readonly native: NativeApi;
  /** Serves the WebSockets of the live page. Default: none. */
  readonly live?: LiveSockets | undefined;
  /** Serves HTTP/2 connections. Default: HTTP/2 is not served. */
  readonly grpc?: GrpcApi | undefined;
  /** The other origins whose web pages are served. Default: none. */
  readonly origins?: AllowedOrigins | undefined;
  /** Rejects a request before any work is done for it. Default: none is rejected. */
  readonly refuse?: (request: IncomingMessage) => HttpError | null;
  /** Like `refuse`, for WebSocket upgrades. */
  readonly refuseUpgrade?: (request: IncomingMessage) => HttpError | null;
  /** Like `refuse`, for the requests to `health`. */
  readonly refuseAtHealth?: (request: IncomingMessage) => HttpError | null;
  /** Whether each connection ends after its response, so that clients move to other servers. Default: never. */
  readonly isDraining?: () => boolean;
  /** At this limit, a new connection is refused with `busy` unless an idle one can be evicted. */
  readonly maxConnections: number;
  /** An additional address for health checks and metrics. Default: none. */
  readonly health?: Address | undefined;
  /** Default: the clock of this machine. */
  readonly clock?: Clock;
  /** Schedules the requests of heavy clients. Default: the clock, without throttling. */
  readonly scheduler?: Scheduler;
  /** Default: no encryption. */
  readonly tls?: ListenerTls | undefined;
}

export const HEADERS_TIMEOUT_MS = 10_000;
export const REQUEST_TIMEOUT_MS = 60_000;
const TCP_KEEPALIVE_MS = 30_000;
export const MAX_HEADER_BYTES = 32_768;

/** The listeners that serve clients. */
export interface ClientApis {
  /** The bound address. */
  readonly address: { readonly host: string; readonly port: number };
  /** Number of open connections, if they are counted. */
  readonly connections?: number;
  /** Total number of connections rejected at the limit. */
  readonly turnedAway?: number;
  /**
   * @internal Stops accepting connections, and tells the clients of HTTP and gRPC to move to other servers. Their
   * requests are still served.
   */
  drain?(): void;
  /**
   * @internal After `drain`, whether the clients of HTTP and gRPC have all their answers and have sent nothing for
   * `quietMs`. Open streams do not count.
   */
  isDrained?(quietMs: number): boolean;
  /**
   * @internal After `drain`, whether a request that arrived at or before `time` is unfinished. Watches and other
   * endless requests do not count.
   */
  isWorkingSince?(time: number): boolean;
  /** @internal A number that changes whenever a client sends or receives bytes. */
  readonly traffic?: number;
  /** Stops accepting connections, and resolves when the open ones have drained. */
  close(): Promise<void>;
  /** Ends the connections that are still open. */
  closeNow(): void;
}

/** The client port, which multiplexes HTTP, WebSockets and gRPC. */
export class ClientListener implements ClientApis {
  readonly #server: Server;
  readonly #acceptor: Acceptor | null;
  readonly #health: Server[] = [];
  readonly #grpc: GrpcApi | null;
  #bound: ReturnType<Server['address']> = null;

  constructor(
    server: Server,
    acceptor: Acceptor | null = null,
    health: Server | null = null,
    grpc: GrpcApi | null = null,
  ) {
    this.#server = server;
    this.#acceptor = acceptor;
    this.addHealthServer(health);
    this.#grpc = grpc;
  }

  /** The bound address. It stays available while the requests of a closed listener drain. */
  get address(): { readonly host: string; readonly port: number } {
    const { address, port } = (this.#server.address() ?? this.#bound) as AddressInfo;
    return { host: address, port };
  }

  get connections(): number {
    return this.#acceptor?.limiter.taken ?? 0;
  }

  /** The limiter of all client connections; null if they are not counted. */
  get limiter(): ConnectionLimiter | null {
    return this.#acceptor?.limiter ?? null;
  }

  get turnedAway(): number {
    return this.#acceptor?.turnedAway ?? 0;
  }

  /** @internal */
  drain(): void {
    this.#bound ??= this.#server.address();
    // Bypass the HTTP server's own `close`, which would also end the idle connections. A client may be sending a
    // request on such a connection at this moment.
    NetServer.prototype.close.call(this.#server);
    this.#grpc?.drain();
  }

  /** @internal */
  isDrained(quietMs: number): boolean {
    return this.#acceptor?.isDrained(quietMs) !== false && this.#grpc?.isDrained !== false;
  }

  /** @internal */
  get traffic(): number {
    return this.#acceptor?.traffic ?? 0;
  }

  /** @internal */
  isWorkingSince(time: number): boolean {
    // `time` is irrelevant for gRPC, because a drained gRPC connection accepts no new calls.
    return this.#acceptor?.isWorkingSince(time) === true || this.#grpc?.isWorking === true;
  }

  /** Stops accepting connections, and resolves when the open ones have drained. */
  async close(): Promise<void> {
    this.#bound ??= this.#server.address();
    // A connection whose request is in flight must not stay open after its response.
    this.#server.keepAliveTimeout = 1;
    await new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
      this.#server.closeIdleConnections();
      this.#acceptor?.closeSilent();
      this.#grpc?.close();
    });
    this.#closeHealth();
  }

  /** Ends the connections that are still open. */
  closeNow(): void {
    this.#server.closeAllConnections();
    this.#acceptor?.closeSilent();
    this.#grpc?.closeNow();
    this.#closeHealth();
  }

  /** @internal Registers `server` to be closed together with this listener. */
  addHealthServer(server: Server | null): void {
    if (server !== null) this.#health.push(server);
  }

  #closeHealth(): void {
    for (const server of this.#health) server.close().closeAllConnections();
  }
}

/** Listens for clients. Rejects with the errors of `net.Server`, such as `EADDRINUSE`. */
export async function listenForClients(options: ClientListenerOptions): Promise<ClientListener> {
  const { host, port, native, maxConnections, clock = systemClock, scheduler = clock } = options;
  const acceptor = new Acceptor(clock, maxConnections, native.memoryGuard);
  const listen = requestListener((request, bindings) => options.fetch(request, bindings));
  const unreadBodies = new UnreadBodies(clock, scheduler);
  const inputThrottle = new InputThrottle(clock);
  const readThrottle = new ReadThrottle(clock);
  const bulkQueue = new TickQueue(clock, scheduler);
  const lightQueue = new TickQueue(clock);
  const enqueue = (work: () => void): void => bulkQueue.take(work);
  const answer = (request: IncomingMessage, response: ServerResponse): void =>
    readThrottle.take(request, response, () => handle(request, response));
  const handle = (request: IncomingMessage, response: ServerResponse): void => {
    acceptor.onRequest(request.socket, response);
    if (!server.listening || options.isDraining?.() === true) response.setHeader('connection', 'close');
    unreadBodies.expect(request, response);
    if (options.origins?.answerPreflight(request, response) === true) return;
    const refused = options.refuse?.(request) ?? null;
    if (refused !== null) answerAtOnce(response, refused);
    // Health checks bypass the queues, because a supervisor that gets no response for a second may restart the server.
    else if (isHealthCheck(request)) listen(request, response);
    else (creditOf(request.socket).isLight ? lightQueue : bulkQueue).take(() => listen(request, response));
  };
  const server = createServerFor(options.tls, {
    headersTimeout: HEADERS_TIMEOUT_MS,
    requestTimeout: REQUEST_TIMEOUT_MS,
    maxHeaderSize: MAX_HEADER_BYTES,
    noDelay: true,
    // As in etcd, an idle connection stays open, because a request that is sent just as the server closes the
    // connection would be lost. The connection limiter evicts idle connections when it must, and TCP keepalive detects
    // dead connections.
    keepAliveTimeout: 0,
    keepAlive: true,
    keepAliveInitialDelay: TCP_KEEPALIVE_MS,
    // Java's HTTP client and `curl --http2` offer `Upgrade: h2c` with ordinary requests.
    shouldUpgradeCallback: ({ headers }) => /websocket/i.test(headers.upgrade ?? ''),
  });
  server.on('request', (request, response) => answer(request, response));
  server.on('checkContinue', (request, response) => {
    continueOnceRead(request, response);
    answer(request, response);
  });
  acceptAt(server, options, { clock, acceptor, inputThrottle, readThrottle, enqueue });
  if (options.tls !== undefined) followCertificates(server as Server & TlsServer, options.tls);
  if (options.tls?.isOptional === true) acceptPlainToo(server, HANDSHAKE_TIMEOUT_MS);
  server.on('connection', () => inputThrottle.onAccept());
  server.maxConnections = maxConnections + MAX_REJECTING;
  // By default, Node.js silently drops all headers after the thousandth, which could include the session headers of a
  // write. The total size of the headers is still limited.
  server.maxHeadersCount = 0;
  server.on('upgrade', (request, socket, head) => {
    const tracked = acceptor.connectionAt(socket);
    readThrottle.leave(request.socket);
    options.origins?.admit(request);
    const refused = options.refuseUpgrade?.(request) ?? null;
    if (refused !== null) return void socket.end(rawResponse(refused), () => socket.destroy());
    const api = options.live?.isFor(request) === true ? options.live : native;
    enqueue(() => api.upgrade(request, socket, head, (connection) => tracked?.upgradeTo(connection)));
  });
  server.on('clientError', answerMalformed);
  await listenAt(server, { host, port });
  const { grpc = null } = options;
  if (options.health === undefined) return new ClientListener(server, acceptor, null, grpc);
  const health = createHealthServer(options.fetch, options.refuseAtHealth);
  try {
    await listenAt(health, options.health);
  } catch (error) {
    server.close();
    throw error;
  }
  return new ClientListener(server, acceptor, health, grpc);
}

function createServerFor(tls: ListenerTls | undefined, options: ServerOptions): Server {
  if (tls === undefined) return createServer(options);
  // Prefer HTTP/1.1 if the client offers both: HTTP/2 serves only gRPC.
  const ALPNCallback = ({ protocols }: { readonly protocols: readonly string[] }): string | undefined =>
    ['http/1.1', 'h2'].find((protocol) => protocols.includes(protocol));
  return createTlsServer({ ...options, ...serverTls(tls), ALPNCallback });
}

interface AcceptOptions {
  readonly clock: Clock;
  readonly acceptor: Acceptor;
  readonly inputThrottle: InputThrottle;
  readonly readThrottle: ReadThrottle;
  readonly enqueue: (work: () => void) => void;
}

/**
 * Intercepts new connections, so that the Node.js HTTP server gets only the admitted connections, and only a few per
 * tick.
 */
function acceptAt(
  server: Server,
  { tls, grpc }: ClientListenerOptions,
  { clock, acceptor, inputThrottle, readThrottle, enqueue }: AcceptOptions,
): void {
  const isEncrypted = tls !== undefined;
  const event = isEncrypted ? 'secureConnection' : 'connection';
  const serve = server.listeners(event) as ((socket: Socket) => void)[];
  server.removeAllListeners(event);
  // With this option, nothing is read until the connection is dequeued. It is set directly, because `http.Server` does
  // not forward it to `net.Server`.
  if (!isEncrypted) Object.assign(server, { pauseOnConnect: true });
  const serveHttp = (socket: Socket): void => {
    handToHttp(socket, () => {
      for (const listener of serve) listener.call(server, socket);
    });
    readThrottle.join(socket);
  };
  const serveGrpc = (socket: Socket, api: GrpcApi): void => {
    const tracked = api.take(socket, inputThrottle);
    if (tracked !== null) acceptor.connectionAt(socket)?.upgradeTo(tracked);
  };
  server.on(event, (socket: Socket | TLSSocket) => {
    acceptor.receive(socket, () =>
      enqueue(() => {
        if (grpc === undefined) return serveHttp(socket);
        if ('alpnProtocol' in socket)
          return socket.alpnProtocol === 'h2' ? serveGrpc(socket, grpc) : serveHttp(socket);
        const onFirstBytes = acceptor.trackSilent(socket);
        sniffProtocol(socket, clock, (isHttp2) => {
          onFirstBytes();
          if (isHttp2) serveGrpc(socket, grpc);
          else serveHttp(socket);
        });
      }),
    );
  });
  server.on('drop', () => acceptor.turnedAway++);
}

function answerAtOnce(response: ServerResponse, { status, headers, body }: HttpError): void {
  const text = JSON.stringify(body);
  const length = Buffer.byteLength(text);
  response.writeHead(status, { ...headers, 'content-type': 'application/json', 'content-length': length });
  response.end(text);
}

function answerMalformed(error: NodeJS.ErrnoException, socket: Duplex): void {
  if (error.code === 'ECONNRESET' || !socket.writable) {
    socket.destroy();
    return;
  }
  const late = error.code === 'ERR_HTTP_REQUEST_TIMEOUT';
  const large = error.code === 'HPE_HEADER_OVERFLOW';
  const status = late ? 408 : large ? 431 : 400;
  socket.end(rawResponse(new HttpError('invalid_request', `invalid HTTP: ${error.message}`, { status })));
}
