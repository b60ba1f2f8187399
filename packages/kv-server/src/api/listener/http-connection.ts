import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

import { usageOf } from '../../admission/client-credit.ts';
import type { Guest } from '../../admission/connection-limiter.ts';

/** A connection that speaks HTTP, until it becomes a WebSocket. */
export class HttpGuest implements Guest {
  readonly #socket: Socket;
  readonly #clock: Clock;
  #lastAsked: number | null = null;
  #waiting = 0;
  #webSocket: Guest | null = null;

  constructor(socket: Socket, clock: Clock) {
    this.#socket = socket;
    this.#clock = clock;
  }

  get lastAsked(): number | null {
    return this.#webSocket === null ? this.#lastAsked : this.#webSocket.lastAsked;
  }

  get isWaiting(): boolean {
    return this.#waiting > 0 || this.#webSocket?.isWaiting === true;
  }

  get isHeldUp(): boolean {
    return this.#socket.isPaused();
  }

  /** A request came, which `response` will answer. */
  asks(response: ServerResponse): void {
    this.#waiting++;
    this.#lastAsked = this.#clock.monotonicNow();
    const usage = usageOf(this.#socket);
    usage.setOccupied(true, this.#lastAsked);
    response.once('close', () => usage.setOccupied(--this.#waiting > 0, this.#clock.monotonicNow()));
  }

  becomes(webSocket: Guest): void {
    this.#webSocket = webSocket;
  }

  dismiss(): void {
    if (this.#webSocket === null) this.#socket.destroySoon();
    else this.#webSocket.dismiss();
  }
}
