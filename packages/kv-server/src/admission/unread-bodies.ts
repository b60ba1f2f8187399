import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

import type { Scheduler } from './bulk-throttle.ts';
import { TickBudget } from './tick-budget.ts';

/**
 * The Node.js server drains an unread body so that it can reuse the connection. That is not worthwhile for a body
 * longer than this.
 */
const SHORT_BYTES = 65_536;
/** Limits on draining a closing connection. A client that sends more, or for longer, is disconnected. */
const MAX_BYTES = 16 * 1_048_576;
const MAX_MS = 5_000;
/** Connections drained per tick of the event loop, one or two chunks of 64 KiB each. */
const PER_TICK = 4;

/**
 * Lingering close (RFC 9112 §9.6), so that a response arrives although the request's body was not read.
 * Closing at once would reset the connection, and many clients would lose the response. So the server
 * half-closes it and discards input for a while, a little per tick.
 */
export class UnreadBodies {
  readonly #clock: Clock;
  readonly #budget: TickBudget;

  constructor(clock: Clock, scheduler: Scheduler) {
    this.#budget = new TickBudget(scheduler, PER_TICK);
    this.#clock = clock;
  }

  /** Called before a request is handled. */
  expect(request: IncomingMessage, response: ServerResponse): void {
    const { 'content-length': length, 'transfer-encoding': encoding, expect } = request.headers;
    if (encoding === undefined && expect === undefined && Number(length ?? 0) <= SHORT_BYTES) return;
    if (response.shouldKeepAlive) {
      response.shouldKeepAlive = false;
      request.once('end', () => (response.shouldKeepAlive = true));
    }
    const { socket } = request;
    const destroySoon = socket.destroySoon.bind(socket);
    socket.destroySoon = () => {
      socket.destroySoon = destroySoon;
      if (request.complete) destroySoon();
      else this.#linger(socket);
    };
  }

  #linger(socket: Socket): void {
    let bytes = 0;
    // Remove the listener of Node.js, which would continue to parse requests.
    socket.removeAllListeners('data');
    socket.on('data', (piece: Buffer) => {
      bytes += piece.length;
      if (bytes > MAX_BYTES) return void socket.destroy();
      socket.pause();
      this.#budget.later(1, () => socket.resume());
    });
    const cancel = this.#clock.schedule(MAX_MS, () => socket.destroy());
    socket.once('close', cancel);
    socket.end();
    socket.resume();
    // Node's server may have stopped reading because the body was not consumed, and `resume` does not undo
    // that.
    socket._read(0);
  }
}

/** Answers `Expect: 100-continue` only when the handler begins to read the body. */
export function continueOnceRead(request: IncomingMessage, response: ServerResponse): void {
  const read = request._read.bind(request);
  request._read = (bytes) => {
    request._read = read;
    if (!response.headersSent) response.writeContinue();
    read(bytes);
  };
}
