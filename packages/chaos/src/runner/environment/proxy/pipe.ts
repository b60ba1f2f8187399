// One direction of a connection through a proxy. During a cut, bytes are held back and not dropped, because TCP would
// retransmit them until the link has healed.
import type { Socket } from 'node:net';

import { resetAfterWrites } from './reset.ts';
import { TimedQueue } from './timed-queue.ts';

/** A sender is paused once this many of its bytes are held, as by a full TCP window. */
const MAX_HELD_BYTES = 1_048_576;
/** TCP sends this many packets before it waits for an acknowledgement (RFC 6928). */
const INITIAL_WINDOW = 10;

/** Some bytes of the stream, or its beginning or end if `length` is 0. */
export interface Packet {
  readonly sentAt: number;
  readonly length: number;
}

/**
 * How the link affects the packets of a pipe. Times are on the clock of `performance.now()`. A time of `Infinity` holds
 * a packet back.
 */
export interface Conditions {
  /** Splits a chunk of data into packets. */
  split(chunk: Buffer): readonly Buffer[];
  /** The time at which the link finishes taking the next packet from its sender. */
  leavesAt(packet: Packet): number;
  /** The time at which the next packet arrives, given that it left at `leftAt`. */
  arrivesAt(leftAt: number): number;
  onDelivered?(packet: Packet): void;
}

interface Held extends Packet {
  deliver(): void;
}

const UNIMPAIRED: Conditions = { split: (chunk) => [chunk], leavesAt: () => 0, arrivesAt: () => 0 };

export class Pipe {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #unsent: TimedQueue<Held>;
  readonly #inFlight: TimedQueue<readonly [packet: Held, leftAt: number]>;
  #heldBytes = 0;

  /**
   * `dial` connects the socket `to`. It is called once a first packet, which simulates the SYN, has crossed the link.
   */
  constructor(from: Socket, to: Socket, conditions: Conditions = UNIMPAIRED, dial?: () => void) {
    this.#from = from;
    this.#to = to;
    this.#unsent = new TimedQueue(
      // Bytes for a closed socket take no bandwidth, since its reset would have stopped their sender.
      (packet) => conditions.leavesAt(to.destroyed ? { ...packet, length: 0 } : packet),
      (packet) => this.#inFlight.push([packet, performance.now()]),
    );
    this.#inFlight = new TimedQueue(
      ([, leftAt]) => conditions.arrivesAt(leftAt),
      ([packet]) => {
        this.#heldBytes -= packet.length;
        conditions.onDelivered?.(packet);
        packet.deliver();
        this.#controlFlow();
      },
    );
    from.on('data', (chunk: Buffer) => {
      for (const bytes of conditions.split(chunk))
        this.#send(bytes.length, () => to.writable && to.write(bytes));
    });
    from.once('end', () => {
      // The failure of a socket is passed on as a reset, so no orderly close may be sent before it.
      if (from.errored === null) this.#send(0, () => to.end());
    });
    from.once('close', () => {
      if (from.errored === null) return;
      // A socket that is reset discards what it has not sent.
      for (const { length } of this.#unsent.truncate(INITIAL_WINDOW)) this.#heldBytes -= length;
      this.#send(0, () => resetAfterWrites(to));
    });
    to.on('drain', () => this.#controlFlow()).once('close', () => this.#controlFlow());
    if (dial !== undefined) this.#send(0, () => to.destroyed || dial());
  }

  /** To be called after the conditions have changed. */
  reschedule(): void {
    this.#inFlight.reschedule();
    this.#unsent.reschedule();
  }

  #send(length: number, deliver: () => void): void {
    this.#heldBytes += length;
    this.#unsent.push({ sentAt: performance.now(), length, deliver });
    this.#controlFlow();
  }

  #controlFlow(): void {
    if (this.#heldBytes > MAX_HELD_BYTES || this.#to.writableNeedDrain) this.#from.pause();
    else this.#from.resume();
  }
}
