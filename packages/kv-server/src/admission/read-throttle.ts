import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

import { Semaphore } from './semaphore.ts';
import { TickBudget } from './tick-budget.ts';

/**
 * Bodies up to this size are cheap. Longer bodies are not, because Node.js reads up to 128 KiB of a body with the
 * headers, before the request can be refused.
 */
const SHORT_BYTES = 16_384;
/** Requests with longer bodies that may begin in one tick of the event loop. */
const PER_TICK = 8;
/**
 * The number of connections resumed per tick. It exceeds `PER_TICK`, because most connections may have nothing to send.
 */
const RESUMED_PER_TICK = 32;
/** Reading from a connection pauses when this many requests wait behind the current one. */
const MANY_BEHIND = 64;

/**
 * Limits how many large HTTP requests begin in one tick of the event loop. When a thousand arrive together, merely
 * reading their first bytes before refusing them would stall peer traffic for a large part of a second. Once a tick's
 * quota is used, idle connections are therefore paused, and later resumed in batches.
 *
 * Pipelined requests begin one at a time. Their responses must go out in order anyway, and other clients would
 * otherwise wait behind thousands of them.
 */
export class ReadThrottle {
  readonly #clock: Clock;
  /** Connections without a request in flight. */
  readonly #idle = new Set<Socket>();
  readonly #pipelines = new WeakMap<Socket, Semaphore>();
  readonly #resumptions: TickBudget;
  #begun = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#resumptions = new TickBudget(clock, RESUMED_PER_TICK);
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

  /**
   * Accepts a request whose headers have arrived, and calls `handle` once the connection's earlier requests have been
   * answered.
   */
  take({ socket, headers }: IncomingMessage, response: ServerResponse, handle: () => void): void {
    const pipeline = this.#pipelines.get(socket) ?? Semaphore.of(() => 1);
    this.#pipelines.set(socket, pipeline);
    const isHandled = pipeline.take(() => {
      if (pipeline.waiting === MANY_BEHIND - 1) socket.off('resume', pauseAgain).resume();
      this.#idle.delete(socket);
      response.once('close', () => {
        if (!socket.destroyed && !socket.writableEnded) this.#idle.add(socket);
        if (!socket.destroyed) pipeline.release(1);
      });
      this.#count(headers);
      handle();
    }, 1);
    if (!isHandled && pipeline.waiting === MANY_BEHIND) socket.on('resume', pauseAgain).pause();
  }

  #count(headers: IncomingMessage['headers']): void {
    const isShort =
      headers['transfer-encoding'] === undefined && Number(headers['content-length'] ?? 0) <= SHORT_BYTES;
    if (isShort) return;
    if (this.#begun === 0) this.#clock.defer(() => (this.#begun = 0));
    if (++this.#begun !== PER_TICK) return;
    for (const idle of this.#idle) this.#pause(idle);
    this.#idle.clear();
  }

  #pause(socket: Socket): void {
    socket.pause();
    this.#resumptions.later(1, () => {
      if (socket.destroyed) return;
      this.#idle.add(socket);
      socket.resume();
    });
  }
}

/** Pauses the socket again, because Node.js resumes it after each request. */
function pauseAgain(this: Socket): void {
  this.pause();
}
