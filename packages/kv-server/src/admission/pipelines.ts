import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** When so many requests wait behind the one that is handled, nothing more is read from their connection. */
const MANY_BEHIND = 64;

/**
 * Lets each connection have one request handled at a time. Answers go out in the order of the requests anyway; but whoever sends
 * thousands ahead of the first answer would have others wait behind all of them.
 */
export class Pipelines {
  /** What came over a connection while a request of it was being handled. */
  readonly #behind = new WeakMap<Socket, Pipeline>();

  /** Calls `handle` when `response` is the next one that its connection is to send. */
  take(socket: Socket, response: ServerResponse, handle: () => void): void {
    const begin = (): void => {
      response.once('close', () => this.#next(socket));
      handle();
    };
    const pipeline = this.#behind.get(socket);
    if (pipeline === undefined) {
      this.#behind.set(socket, new Pipeline(socket));
      begin();
    } else {
      pipeline.push(begin);
    }
  }

  #next(socket: Socket): void {
    const begin = socket.destroyed ? undefined : this.#behind.get(socket)?.shift();
    if (begin === undefined) this.#behind.delete(socket);
    else begin();
  }
}

class Pipeline {
  readonly #socket: Socket;
  readonly #waiting: (() => void)[] = [];
  #isFull = false;
  /** Node reads on by itself after each request. */
  readonly #pause = (): void => void this.#socket.pause();

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  push(begin: () => void): void {
    this.#waiting.push(begin);
    if (this.#isFull || this.#waiting.length < MANY_BEHIND) return;
    this.#isFull = true;
    this.#socket.on('resume', this.#pause);
    this.#socket.pause();
  }

  shift(): (() => void) | undefined {
    const begin = this.#waiting.shift();
    if (this.#isFull && this.#waiting.length < MANY_BEHIND) {
      this.#isFull = false;
      this.#socket.off('resume', this.#pause);
      this.#socket.resume();
    }
    return begin;
  }
}
