import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

import { creditOf } from '../../admission/client-credit.ts';
import type { TrackedConnection } from '../../admission/connection-limiter.ts';
import { isEndless } from '../http/endless-responses.ts';

/**
 * Tracks an HTTP connection for the connection limiter. After an upgrade, it delegates to the WebSocket or
 * gRPC connection.
 */
export class HttpConnection implements TrackedConnection {
  readonly #socket: Socket;
  readonly #clock: Clock;
  #lastRequestAt: number | null = null;
  #waiting = 0;
  /** The response to the latest request, until all responses have ended. */
  #response: ServerResponse | null = null;
  #idleSince: number;
  #webSocket: TrackedConnection | null = null;

  constructor(socket: Socket, clock: Clock) {
    this.#socket = socket;
    this.#clock = clock;
    this.#idleSince = clock.monotonicNow();
  }

  get lastRequestAt(): number | null {
    return this.#webSocket === null ? this.#lastRequestAt : this.#webSocket.lastRequestAt;
  }

  get isWaiting(): boolean {
    return this.#waiting > 0 || this.#webSocket?.isWaiting === true;
  }

  get isPaused(): boolean {
    return this.#socket.isPaused();
  }

  /** The bytes that were received and sent so far. */
  get traffic(): number {
    return this.#socket.bytesRead + this.#socket.bytesWritten;
  }

  get isUpgraded(): boolean {
    return this.#webSocket !== null;
  }

  /**
   * Whether no HTTP request is waiting for its response, and none has been waiting within the last `quietMs`. A
   * streamed response that has begun does not count as waiting.
   */
  isDrained(quietMs: number): boolean {
    return this.#response?.headersSent ?? this.#clock.monotonicNow() - this.#idleSince >= quietMs;
  }

  /** Whether a finite HTTP request that arrived at or before `time` is still being answered. */
  isWorkingSince(time: number): boolean {
    return this.#response !== null && !isEndless(this.#response) && (this.#lastRequestAt ?? Infinity) <= time;
  }

  /** Counts a request as in flight until `response` closes. */
  onRequest(response: ServerResponse): void {
    this.#waiting++;
    this.#response = response;
    this.#lastRequestAt = this.#clock.monotonicNow();
    const credit = creditOf(this.#socket);
    credit.setOccupied(true, this.#lastRequestAt);
    response.once('close', () => {
      this.#idleSince = this.#clock.monotonicNow();
      if (--this.#waiting === 0) this.#response = null;
      credit.setOccupied(this.#waiting > 0, this.#idleSince);
    });
  }

  upgradeTo(webSocket: TrackedConnection): void {
    this.#webSocket = webSocket;
  }

  evict(): void {
    if (this.#webSocket === null) this.#socket.destroySoon();
    else this.#webSocket.evict();
  }
}
