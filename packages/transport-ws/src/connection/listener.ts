import { createServer, STATUS_CODES, type IncomingMessage, type Server } from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';

import type { Clock, NodeId, Random } from '@seaworthy/core';
import type { WebSocket, WebSocketServer } from 'ws';

import { reasonOf, TransportError } from '../errors.ts';
import { formatAddress, type HostAndPort } from '../address.ts';
import { MAX_SNAPSHOT_CHUNK_BYTES, type TransportLimits } from '../limits.ts';
import { badFrame } from '../codec/bytes.ts';
import { CHECKSUM_BYTES } from '../codec/checksum.ts';
import type { PeerHooks } from '../hooks.ts';
import { answerFor, answerOn } from './answering.ts';
import { Connection, refuseFrame } from './connection.ts';
import { AcceptorHandshake, type Channel, type Identity, type Introduction } from './handshake.ts';
import { CHANNEL_PATH } from './paths.ts';
import { acceptPlainToo, VerifiedSockets, type TransportTls } from './tls.ts';
import { createWebSocketServer } from './web-sockets.ts';

export interface ListenerOptions {
  readonly me: Identity;
  readonly listen: HostAndPort;
  readonly clock: Clock;
  readonly random: Random;
  readonly limits: TransportLimits;
  readonly tls: TransportTls | null;
  readonly knows: (id: NodeId) => boolean;
  /** Whether peers are accepted yet. Until then, only questions are accepted. */
  readonly takesPeers: () => boolean;
  /** Called when a peer has authenticated itself. It must set the connection's `onFrame`. */
  readonly onPeer: (connection: Connection, peer: Introduction) => void;
  /** Null if this node answers no questions. */
  readonly answer: PeerHooks['answer'] | null;
  readonly onWarning: (error: TransportError) => void;
}

/** The maximum number of connections, whether or not they have completed the handshake. */
const MAX_CONNECTIONS = 1_024;

/**
 * A count of pending connections. Questions are counted separately, so that strangers who pretend to ask cannot keep
 * peers out.
 */
interface Queue {
  length: number;
}

interface Door {
  readonly channel: Channel;
  readonly server: WebSocketServer;
  readonly queue: Queue;
}

/** The listener for peers. It accepts WebSockets, performs the handshake, and passes the connections on. */
export class Listener {
  readonly #options: ListenerOptions;
  readonly #http: Server | TlsServer;
  #tls: TransportTls | null;
  readonly #verified = new VerifiedSockets();
  readonly #doors: ReadonlyMap<string, Door>;
  readonly #connections = new Set<Connection>();
  /** All accepted sockets, including those that have not sent an HTTP request yet. */
  readonly #sockets = new Set<Socket>();

  constructor(options: ListenerOptions) {
    this.#options = options;
    const { limits, tls } = options;
    this.#tls = tls;
    const timeouts = {
      headersTimeout: limits.handshakeTimeoutMs,
      requestTimeout: limits.handshakeTimeoutMs,
      connectionsCheckingInterval: limits.handshakeTimeoutMs,
    };
    this.#http =
      tls === null
        ? createServer(timeouts)
        : createTlsServer({ handshakeTimeout: limits.handshakeTimeoutMs, ...tls.server, ...timeouts });
    this.#http.maxConnections = MAX_CONNECTIONS;
    const peers: Queue = { length: 0 };
    const doors = [
      door('messages', limits.maxFrameBytes, peers),
      door('snapshot', Math.max(limits.maxHeaderBytes, MAX_SNAPSHOT_CHUNK_BYTES) + 1, peers),
    ];
    if (options.answer !== null)
      doors.push(
        door('question', Math.max(limits.maxHeaderBytes, limits.maxQuestionBytes) + 1, { length: 0 }),
      );
    this.#doors = new Map(doors.map((each) => [CHANNEL_PATH[each.channel], each]));
    if (tls?.isOptional === true) acceptPlainToo(this.#http, limits.handshakeTimeoutMs);
    this.#http.on('connection', (socket: Socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
    this.#http.on('secureConnection', (socket: Socket) => this.#verified.add(socket));
    this.#http.on('request', (_request, response) => {
      const [status, head, body] = httpAnswer(426);
      response.writeHead(status, { ...head, Upgrade: 'websocket' }).end(body);
    });
    this.#http.on('upgrade', (request, socket, head) => this.#upgrade(request, socket, head));
  }

  /** Begins to accept. Fails with `listen_failed`. */
  async open(): Promise<void> {
    const { host, port } = this.#options.listen;
    await new Promise<void>((resolve, reject) => {
      this.#http.once('error', (cause) =>
        reject(
          new TransportError(
            'listen_failed',
            `cannot listen on ${formatAddress({ host, port })}: ${reasonOf(cause)}`,
            {
              cause,
            },
          ),
        ),
      );
      this.#http.once('close', () => reject(new TransportError('closed', 'closed before it could listen')));
      // Without a host, Node.js also binds to `::`, but falls back to `0.0.0.0` if the kernel lacks IPv6.
      this.#http.listen(port, host === '::' ? undefined : host, resolve);
    });
    this.#http.removeAllListeners('error');
    this.#http.on('error', (cause: Error) =>
      this.#options.onWarning(
        new TransportError('listen_failed', `the listener failed: ${cause.message}`, { cause }),
      ),
    );
  }

  get isOpen(): boolean {
    return this.#http.listening;
  }

  /** Uses the new certificates from now on. */
  renewTls(tls: TransportTls): void {
    this.#tls = tls;
    this.#verified.closeUntrusted(tls);
    if ('setSecureContext' in this.#http) this.#http.setSecureContext(tls.server);
  }

  /** The address that was bound, or null when not listening. */
  address(): HostAndPort | null {
    const bound = this.#http.address();
    return bound === null || typeof bound === 'string' ? null : { host: bound.address, port: bound.port };
  }

  /** Stops accepting, and ends all accepted connections for `reason`. */
  async close(reason: TransportError): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#http.close(() => resolve()));
    this.#http.closeAllConnections();
    for (const connection of this.#connections) connection.fail(reason);
    await Promise.all([...this.#connections].map(({ ended }) => ended));
    // Node.js does not close sockets that have not finished their TLS handshake, and would wait for them.
    for (const socket of this.#sockets) socket.destroy();
    // Bun frees the port, but never calls the `close` callback if the server has ever closed a WebSocket.
    if (process.versions['bun'] === undefined) await closed;
  }

  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    socket.on('error', () => socket.destroy());
    const path = request.url?.split('?', 1)[0] ?? '';
    const entrance = this.#doors.get(path);
    if (entrance === undefined) {
      refuseUpgrade(socket, 404);
      return;
    }
    // Browsers send an `Origin` header, and nodes do not. Without this check, any web page could reach a node on the
    // loopback interface.
    if (request.headers.origin !== undefined || !this.#admits(request.socket)) {
      refuseUpgrade(socket, 403);
      return;
    }
    const waiting = entrance.queue.length;
    if (waiting >= this.#options.limits.maxPendingConnections) {
      refuseUpgrade(socket, 503);
      const what = entrance.channel === 'question' ? 'an answer' : 'their handshake';
      this.#options.onWarning(
        new TransportError('busy', `${waiting} connections are already waiting for ${what}`),
      );
      return;
    }
    const { remoteAddress = 'somebody', remotePort = 0 } = request.socket;
    entrance.server.handleUpgrade(request, socket, head, (webSocket) => {
      this.#accept(webSocket, socket, entrance, formatAddress({ host: remoteAddress, port: remotePort }));
    });
  }

  /** Whether the socket's certificate is acceptable. If TLS is optional, the socket may have no certificate. */
  #admits(socket: Socket | TLSSocket): boolean {
    const admits = this.#tls?.admits;
    return (
      admits === undefined || !('getPeerCertificate' in socket) || admits(socket.getPeerCertificate(true))
    );
  }

  #accept(webSocket: WebSocket, socket: Duplex, { channel, queue }: Door, remote: string): void {
    const { me, clock, random, limits, knows, takesPeers, onWarning } = this.#options;
    const connection = new Connection(webSocket, remote, clock, limits);
    socket.on('data', () => connection.noteBytes());
    this.#connections.add(connection);
    // A node that connects too early is refused only after it has sent its id, because the program may want to know
    // which peers are looking for this node.
    const admits = (from: NodeId): boolean => {
      if (takesPeers()) return knows(from);
      throw new TransportError('busy', `${me.id} has not started yet`, { peer: from });
    };
    const handshake = new AcceptorHandshake(me, channel, admits, random, limits.maxHeaderBytes);
    const stopMetering = meter(socket, 2 * limits.maxHeaderBytes, () =>
      connection.fail(badFrame(`${remote} sent too much data during the handshake`)),
    );
    let introduced = false;
    queue.length++;
    const leaveQueue = once(() => void queue.length--);
    void connection.ended.then((reason) => {
      this.#connections.delete(connection);
      if (!introduced && reason.code !== 'closed') onWarning(reason);
      stopMetering();
      leaveQueue();
    });
    connection.onFrame = (frame) => {
      const { send, done } = handshake.receive(frame);
      if (send !== null) connection.send(send);
      if (done === null) return;
      introduced = true;
      stopMetering();
      connection.useChecksums();
      connection.onFrame = refuseFrame;
      if (channel === 'question') {
        this.#answer(connection, done);
        return;
      }
      leaveQueue();
      connection.keepAlivePassively();
      this.#options.onPeer(connection, done);
    };
  }

  /**
   * A connection for a question counts as pending until it ends. It has as much time for the question as for the
   * handshake.
   */
  #answer(connection: Connection, asker: Introduction): void {
    const { from } = asker;
    const { me, answer, limits } = this.#options;
    if (answer === null) return;
    const onceAsked: PeerHooks['answer'] = (question) => {
      connection.keepAlive();
      return answerFor(asker, me, answer)(question, from);
    };
    void answerOn(connection, from, onceAsked, limits).then(() =>
      connection.finish(new TransportError('closed', 'the question is answered')),
    );
  }
}

function once(run: () => void): () => void {
  let done = false;
  return () => {
    if (!done) run();
    done = true;
  };
}

function door(channel: Channel, maxPayload: number, queue: Queue): Door {
  const server = createWebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: false,
    maxPayload: maxPayload + CHECKSUM_BYTES,
  });
  server.on('wsClientError', (_error: Error, socket: Duplex) => refuseUpgrade(socket, 400));
  return { channel, server, queue };
}

/**
 * Limits the bytes that may arrive until the handshake is complete. A stranger could otherwise make `ws` buffer a frame
 * of the maximum size, although the handshake needs only small frames.
 */
function meter(socket: Duplex, maxBytes: number, exceeded: () => void): () => void {
  let bytes = 0;
  const count = (chunk: Buffer): void => {
    bytes += chunk.byteLength;
    if (bytes <= maxBytes) return;
    socket.pause();
    exceeded();
  };
  socket.on('data', count);
  return () => void socket.off('data', count);
}

const EXPLANATION = {
  400: ['bad_request', 'expected a WebSocket handshake'],
  403: ['forbidden', 'this certificate is not that of a peer'],
  404: ['not_found', `expected ${Object.values(CHANNEL_PATH).join(', ')}`],
  426: ['upgrade_required', 'this port is for Raft peers, which use WebSocket'],
  503: ['busy', 'too many pending connections'],
} as const;

function httpAnswer(status: keyof typeof EXPLANATION): [number, Record<string, string | number>, string] {
  const [code, error] = EXPLANATION[status];
  const body = `${JSON.stringify({ error, code })}\n`;
  const head = {
    'Content-Type': 'application/json',
    'Content-Length': Buffer.byteLength(body),
    Connection: 'close',
  };
  return [status, head, body];
}

function refuseUpgrade(socket: Duplex, given: keyof typeof EXPLANATION): void {
  const [status, head, body] = httpAnswer(given);
  const lines = Object.entries(head).map(([name, value]) => `${name}: ${value}`);
  socket.once('finish', () => socket.destroy());
  socket.end([`HTTP/1.1 ${status} ${STATUS_CODES[status]}`, ...lines, '', body].join('\r\n'));
}
