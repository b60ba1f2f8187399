import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

import { ConnectionLimiter } from '../../admission/connection-limiter.ts';
import { HttpError } from '../http/http-error.ts';
import { rawResponse } from '../http/raw-response.ts';
import { HttpConnection } from './http-connection.ts';

/** So many connections that have no place may be told so at a time; more are closed without a word. */
export const MAX_REJECTING = 64;
/** How long who has no place may take to ask, to take its answer, and to do so without having asked. */
const FIRST_BYTES_TIMEOUT_MS = 20;
const LINGER_MS = 1_000;
const SILENT_LINGER_MS = 50;
/** Whoever hears nothing on its question whether this server lives may start it again. */
const HEALTH_CHECK = /^(?:GET|HEAD) \/(?:livez|readyz)[ ?]/;

/** Gives connections their places, and tells those for which there is none. */
export class Acceptor {
  readonly limiter: ConnectionLimiter;
  /** Connections that found no place, so far. */
  turnedAway = 0;
  readonly #clock: Clock;
  readonly #connections = new WeakMap<object, HttpConnection>();
  readonly #silent = new Set<Socket>();

  constructor(clock: Clock, count: number) {
    this.limiter = new ConnectionLimiter(clock, count);
    this.#clock = clock;
  }

  /** Calls `serve` if a connection has a place; if not, it hears so and ends, unless it only asks whether this server lives. */
  receive(socket: Socket, serve: () => void): void {
    // Health checks of load balancers reset a connection before any door has taken it.
    socket.on('error', () => socket.destroy());
    const tracked = new HttpConnection(socket, this.#clock);
    if (!this.limiter.take(tracked)) return this.#serveHealthCheckOnly(socket, serve);
    this.#connections.set(socket, tracked);
    socket.once('close', () => this.limiter.leave(tracked));
    serve();
  }

  /** A connection has said nothing yet, so nobody else knows of it. Returns what is to be called when it has. */
  trackSilent(socket: Socket): () => void {
    const onFirstBytes = (): void => void this.#silent.delete(socket);
    this.#silent.add(socket);
    socket.once('close', onFirstBytes);
    return onFirstBytes;
  }

  /** Ends connections that have said nothing yet. */
  closeSilent(): void {
    for (const socket of this.#silent) socket.destroy();
  }

  /** A request came over `socket`, which `response` will answer. */
  onRequest(socket: Socket, response: ServerResponse): void {
    const tracked = this.connectionAt(socket);
    // It has no place, so this is its only request.
    if (tracked === undefined) response.shouldKeepAlive = false;
    if (tracked === undefined) return;
    tracked.onRequest(response);
    response.once('close', () => {
      if (!response.shouldKeepAlive) this.limiter.leaves(tracked);
    });
  }

  /** Who has the place of an open connection. */
  connectionAt(socket: object): HttpConnection | undefined {
    return this.#connections.get(socket);
  }

  /**
   * Waits a moment for the request, as everybody may ask at any time whether this server lives. Whoever sends none would keep the
   * place of somebody else who may be told.
   */
  #serveHealthCheckOnly(socket: Socket, serve: () => void): void {
    let hasReceived = false;
    const giveUp = (): void => {
      if (!hasReceived && !socket.destroyed) this.#reject(socket, SILENT_LINGER_MS);
    };
    // After a long turn of the event loop, what has come meanwhile is read first.
    const cancel = this.#clock.schedule(FIRST_BYTES_TIMEOUT_MS, () => this.#clock.defer(giveUp));
    socket.once('close', cancel);
    socket.once('data', (piece: Buffer) => {
      hasReceived = true;
      cancel();
      if (!HEALTH_CHECK.test(piece.toString('latin1', 0, 32))) return this.#reject(socket, LINGER_MS);
      socket.pause();
      socket.unshift(piece);
      serve();
    });
  }

  #reject(socket: Socket, withinMs: number): void {
    this.turnedAway++;
    const cancel = this.#clock.schedule(withinMs, () => socket.destroy());
    socket.once('close', cancel);
    // What is not read when the connection closes would take the answer with it.
    socket.resume();
    socket.end(rawResponse(new HttpError('busy', 'the maximum number of connections is reached')));
  }
}
