// One direction of a connection through a proxy. A cut holds the bytes and drops none, since TCP would send them again until
// the link has healed.
import type { Socket } from 'node:net';

import { resetAfterWrites } from '../../environment/local/proxy/connection.ts';

/** A sender is paused once this many of its bytes are held, as by a full TCP window. */
const MAX_HELD_BYTES = 1_048_576;

/** Some bytes of the stream, or its end if `length` is 0. */
export interface Packet {
  readonly sentAt: number;
  readonly length: number;
}

/** What the link does to the packets of a pipe. */
export interface Conditions {
  /** Cuts what was read into packets. */
  split(chunk: Buffer): readonly Buffer[];
  /** When the next packet arrives, by `performance.now()`; `Infinity` holds it. */
  schedule(packet: Packet): number;
  onDelivered?(packet: Packet): void;
}

const UNIMPAIRED: Conditions = { split: (chunk) => [chunk], schedule: () => 0 };

export class Pipe {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #conditions: Conditions;
  readonly #queue: (Packet & { deliver(): void })[] = [];
  /** When the first packet of the queue arrives. */
  #dueAt: number | undefined;
  #heldBytes = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(from: Socket, to: Socket, conditions: Conditions = UNIMPAIRED) {
    this.#from = from;
    this.#to = to;
    this.#conditions = conditions;
    from.on('data', (chunk: Buffer) => {
      for (const bytes of conditions.split(chunk))
        this.#send(bytes.length, () => to.writable && to.write(bytes));
    });
    from.once('end', () => {
      // A socket that has failed is passed on as a reset, which an orderly close must not precede.
      if (from.errored === null) this.#send(0, () => to.end());
    });
    from.once('close', (hadError) => this.#send(0, () => hadError && resetAfterWrites(to)));
    to.on('drain', () => this.#flush()).once('close', () => this.#flush());
  }

  /** To be called after the conditions have changed. */
  reschedule(): void {
    this.#dueAt = undefined;
    this.#flush();
  }

  #send(length: number, deliver: () => void): void {
    this.#queue.push({ sentAt: performance.now(), length, deliver });
    this.#heldBytes += length;
    this.#flush();
  }

  #flush(): void {
    clearTimeout(this.#timer);
    for (let [next] = this.#queue; next !== undefined; [next] = this.#queue) {
      const restMs = (this.#dueAt ??= this.#conditions.schedule(next)) - performance.now();
      if (restMs > 0) {
        if (restMs < Infinity) this.#timer = setTimeout(() => this.#flush(), Math.max(1, restMs)).unref();
        break;
      }
      this.#queue.shift();
      this.#dueAt = undefined;
      this.#heldBytes -= next.length;
      this.#conditions.onDelivered?.(next);
      next.deliver();
    }
    if (this.#heldBytes > MAX_HELD_BYTES || this.#to.writableNeedDrain) this.#from.pause();
    else this.#from.resume();
  }
}
