import {
  decodeItems,
  decodeReply,
  encodeCommand,
  encodeItems,
  FRAME_REPLIES,
  FRAME_REQUESTS,
  type Request,
} from '@seaworthy/client/wire';
import type { WebSocket } from 'ws';

import type { KindContext, ServerPorts } from '../kind.ts';
import type { Tally } from '../tally.ts';
import { HANGING_MS, NO_ANSWER } from './http-call.ts';
import { leave, openWebSocket, untilClosed } from './open-web-socket.ts';
import { DONE } from './response-label.ts';

/** The server ended the connection before it answered. */
const CUT_OFF = 'cut off';

/**
 * A native protocol connection that counts the responses it receives. It does not limit the number of requests in
 * flight.
 */
export class NativeCaller {
  /** The highest revision in any response. */
  revision = 0;
  readonly #socket: WebSocket;
  readonly #tally: Tally;
  /** The send time of each pending request, by id. */
  readonly #open = new Map<number, number>();
  #lastId = 0;
  #onAnswers: () => void = () => undefined;

  private constructor(socket: WebSocket, tally: Tally) {
    this.#socket = socket;
    this.#tally = tally;
    socket.on('message', (frame: Buffer) => this.#take(frame));
    socket.on('close', () => this.#onAnswers());
  }

  /** Null if the server refused the connection. */
  static async open(context: KindContext, server: ServerPorts): Promise<NativeCaller | null> {
    const socket = await openWebSocket(context, server);
    return socket === null ? null : new NativeCaller(socket, context.tally);
  }

  get isOpen(): boolean {
    return this.#socket.readyState === this.#socket.OPEN;
  }

  get inFlight(): number {
    return this.#open.size;
  }

  /** Sends all requests in one frame. */
  send(requests: readonly Request[]): void {
    const now = performance.now();
    const items = requests.map((request) => {
      const id = (this.#lastId = (this.#lastId + 1) % 0x1_0000_0000);
      this.#open.set(id, now);
      return { id, bytes: encodeCommand(request) };
    });
    this.#socket.send(encodeItems(FRAME_REQUESTS, items));
  }

  /** Resolves when at least one answer has arrived, or the connection has ended. */
  async answers(): Promise<void> {
    if (this.isOpen) await new Promise<void>((resolve) => (this.#onAnswers = resolve));
  }

  /** Stops reading from the socket, so that responses pile up on the server. */
  stopReading(): void {
    this.#socket.pause();
  }

  /** See {@link untilClosed}. */
  async closed(signal: AbortSignal): Promise<void> {
    await untilClosed(this.#socket, signal);
  }

  /** Waits up to ten seconds for pending responses, and closes the connection. */
  async end(): Promise<void> {
    let isHanging = false;
    const timer = setTimeout(() => {
      isHanging = true;
      leave(this.#socket);
      this.#onAnswers();
    }, HANGING_MS);
    while (this.inFlight > 0 && this.isOpen) await this.answers();
    clearTimeout(timer);
    const now = performance.now();
    for (const since of this.#open.values())
      this.#tally.received(isHanging ? NO_ANSWER : CUT_OFF, now - since);
    leave(this.#socket);
  }

  #take(frame: Buffer): void {
    if (frame[0] !== FRAME_REPLIES) return;
    const now = performance.now();
    for (const { id, bytes } of decodeItems(frame)) {
      const reply = decodeReply(bytes);
      this.#tally.received(reply.ok ? DONE : reply.refusal.code, now - (this.#open.get(id) ?? now));
      this.#open.delete(id);
      if (reply.ok) this.revision = Math.max(this.revision, reply.answer.revision);
    }
    this.#onAnswers();
  }
}
