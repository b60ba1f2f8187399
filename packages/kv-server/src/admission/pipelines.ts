import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Reading from a connection pauses when this many requests wait behind the current one. */
const MANY_BEHIND = 64;

/**
 * Handles pipelined HTTP/1 requests one at a time per connection. Responses go out in request order anyway,
 * and a client that pipelines thousands of requests would otherwise make other clients wait behind all of
 * them.
 */
export class Pipelines {
  /** Per connection, the requests that arrived while an earlier one was being handled. */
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
  /** Node resumes the socket after each request, so it must be paused again. */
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
