import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

/**
 * Node reads up to 128 KiB of a body with the headers, before it can be refused. Bodies up to this size are
 * cheap.
 */
const SHORT_BYTES = 16_384;
/** Requests with longer bodies that may begin in one tick of the event loop. */
const PER_TICK = 8;
/** Connections resumed per tick; more than `PER_TICK`, because most may have nothing to send. */
const RESUMED_PER_TICK = 32;

/**
 * Throttles how many large HTTP requests begin in one tick of the event loop. When a thousand arrive
 * together, the bytes read before they are refused would stall peer traffic for a large part of a second. So
 * once a tick's quota is used, idle connections are paused, and later resumed in batches.
 */
export class ReadThrottle {
  readonly #clock: Clock;
  /** Connections without a request in flight. */
  readonly #idle = new Set<Socket>();
  #paused: Socket[] = [];
  #begun = 0;
  #isDue = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Starts tracking a connection. */
  join(socket: Socket): void {
    this.#idle.add(socket);
    socket.once('close', () => this.#idle.delete(socket));
  }

  /** Stops tracking a connection that no longer speaks HTTP. */
  leave(socket: Socket): void {
    this.#idle.delete(socket);
  }

  /** Called when the headers of a request have arrived. */
  begins({ socket, headers }: IncomingMessage, response: ServerResponse): void {
    this.#idle.delete(socket);
    response.once('close', () => {
      if (!socket.destroyed && !socket.writableEnded) this.#idle.add(socket);
    });
    const isShort =
      headers['transfer-encoding'] === undefined && Number(headers['content-length'] ?? 0) <= SHORT_BYTES;
    if (isShort) return;
    this.#scheduleNextTick();
    if (++this.#begun === PER_TICK) this.#pauseIdle();
  }

  #pauseIdle(): void {
    for (const socket of this.#idle) {
      socket.pause();
      this.#paused.push(socket);
    }
    this.#idle.clear();
  }

  #scheduleNextTick(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#clock.defer(() => {
      this.#isDue = false;
      this.#begun = 0;
      this.#resume();
    });
  }

  #resume(): void {
    for (const socket of this.#paused.splice(0, RESUMED_PER_TICK)) {
      if (socket.destroyed) continue;
      this.#idle.add(socket);
      socket.resume();
    }
    if (this.#paused.length > 0) this.#scheduleNextTick();
  }
}
