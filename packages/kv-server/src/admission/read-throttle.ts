import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

/** With the head of a request, up to 128 KiB of its body are read before anybody can refuse it; of a shorter body that is little. */
const SHORT_BYTES = 16_384;
/** So many requests with longer ones may begin in one turn of the event loop. */
const PER_TICK = 8;
/** So many connections are read from again in a turn, as most of them may have nothing to say. */
const RESUMED_PER_TICK = 32;

/**
 * Lets few large requests begin in one turn of the event loop. When a thousand arrive together, what is read of them before they are
 * refused would keep peers waiting for a large part of a second. So as soon as it is enough for a turn, connections on which nothing
 * is under way are not read from; they have their turns one after the other.
 */
export class ReadThrottle {
  readonly #clock: Clock;
  /** Connections on which nothing is under way. */
  readonly #idle = new Set<Socket>();
  #paused: Socket[] = [];
  #begun = 0;
  #isDue = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** A connection is read from. */
  join(socket: Socket): void {
    this.#idle.add(socket);
    socket.once('close', () => this.#idle.delete(socket));
  }

  /** A connection is no longer one of HTTP. */
  leave(socket: Socket): void {
    this.#idle.delete(socket);
  }

  /** The head of a request came. */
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
