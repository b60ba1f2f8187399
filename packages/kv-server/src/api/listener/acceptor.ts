import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

import { ConnectionLimiter } from '../../admission/connection-limiter.ts';
import type { MemoryGuard } from '../../admission/memory-guard.ts';
import { openAccount } from '../../admission/output-account.ts';
import { HttpError } from '../http/http-error.ts';
import { rawResponse } from '../http/raw-response.ts';
import { HttpConnection } from './http-connection.ts';

/**
 * The number of over-limit connections that may be in the process of receiving a `busy` error at one time. Further
 * connections are dropped.
 */
export const MAX_REJECTING = 64;
/**
 * Timeouts for a connection over the limit. The first is for sending its request, and the second is for reading the
 * rejection. The third replaces the second if the connection has sent nothing.
 */
const FIRST_BYTES_TIMEOUT_MS = 20;
const LINGER_MS = 1_000;
const SILENT_LINGER_MS = 50;
/** Health checks are served even over the limit, because a supervisor that gets no response may restart the server. */
const HEALTH_CHECK = /^(?:GET|HEAD) \/(?:livez|readyz)[ ?]/;

/**
 * Admission control for new connections: takes a slot for each, and rejects connections over the limit with
 * `busy`.
 */
export class Acceptor {
  readonly limiter: ConnectionLimiter;
  /** Total number of connections rejected at the limit. */
  turnedAway = 0;
  readonly #clock: Clock;
  readonly #guard: MemoryGuard | undefined;
  readonly #connections = new WeakMap<object, HttpConnection>();
  readonly #open = new Set<HttpConnection>();
  /** When an HTTP connection last closed. */
  #closedAt = -Infinity;
  readonly #silent = new Set<Socket>();

  constructor(clock: Clock, count: number, guard?: MemoryGuard) {
    this.limiter = new ConnectionLimiter(clock, count);
    this.#guard = guard;
    this.#clock = clock;
  }

  /**
   * Calls `serve` if the connection gets a slot or sends a health check. Otherwise sends `busy` and closes
   * it.
   */
  receive(socket: Socket, serve: () => void): void {
    // A load balancer's health check may reset the connection before any API has attached an error handler.
    socket.on('error', () => socket.destroy());
    const tracked = new HttpConnection(socket, this.#clock);
    const hasMemory = this.#guard?.admitsConnection(socket) ?? true;
    if (!this.limiter.take(tracked, hasMemory)) return this.#serveHealthCheckOnly(socket, serve);
    if (this.#guard !== undefined) openAccount(socket, this.#guard.output);
    this.#connections.set(socket, tracked);
    this.#open.add(tracked);
    socket.once('close', () => {
      this.#open.delete(tracked);
      if (!tracked.isUpgraded) this.#closedAt = this.#clock.monotonicNow();
      this.limiter.release(tracked);
    });
    serve();
  }

  /** Whether no HTTP connection has had a request for `quietMs`. */
  isDrained(quietMs: number): boolean {
    // After a connection closes, a client with a pool moves on to its next connection, however long that one has been
    // idle. So a recent close means that another request may follow.
    const isRecent = this.#clock.monotonicNow() - this.#closedAt < quietMs;
    return [...this.#open].every((one) => one.isUpgraded || (!isRecent && one.isDrained(quietMs)));
  }

  /** The sum of {@link HttpConnection.traffic} over the open connections. */
  get traffic(): number {
    return [...this.#open].reduce((sum, one) => sum + one.traffic, 0);
  }

  isWorkingSince(time: number): boolean {
    return [...this.#open].some((one) => one.isWorkingSince(time));
  }

  /**
   * Tracks a connection that has sent nothing, and therefore belongs to no API yet. Returns the function to call once
   * its protocol is known.
   */
  trackSilent(socket: Socket): () => void {
    const onFirstBytes = (): void => void this.#silent.delete(socket);
    this.#silent.add(socket);
    socket.once('close', onFirstBytes);
    return onFirstBytes;
  }

  /** Closes the connections that have sent nothing yet. */
  closeSilent(): void {
    for (const socket of this.#silent) socket.destroy();
  }

  /** Counts a request on `socket` as in flight until `response` closes. */
  onRequest(socket: Socket, response: ServerResponse): void {
    const tracked = this.connectionAt(socket);
    // The connection is over the limit, so it is closed after this request.
    if (tracked === undefined) response.shouldKeepAlive = false;
    if (tracked === undefined) return;
    tracked.onRequest(response);
    response.once('close', () => {
      if (!response.shouldKeepAlive) this.limiter.markClosing(tracked);
    });
  }

  /** The tracked connection of a socket; undefined if it has no slot. */
  connectionAt(socket: object): HttpConnection | undefined {
    return this.#connections.get(socket);
  }

  /**
   * Waits briefly for the request of a connection over the limit, in case it is a health check. The wait is
   * short because a silent connection occupies one of the {@link MAX_REJECTING} slots.
   */
  #serveHealthCheckOnly(socket: Socket, serve: () => void): void {
    let hasReceived = false;
    const giveUp = (): void => {
      if (!hasReceived && !socket.destroyed) this.#reject(socket, SILENT_LINGER_MS);
    };
    // Deferred, so that after a long tick of the event loop, data that arrived meanwhile is read first.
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
    // Drain the input: closing with unread data resets the connection, which may discard the response.
    socket.resume();
    socket.end(rawResponse(new HttpError('busy', 'the maximum number of connections is reached')));
  }
}
