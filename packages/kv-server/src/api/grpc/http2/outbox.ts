import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

import { FLAG, FRAME, MAX_FRAME_BYTES } from './frames.ts';
import { NO_TABLE } from './hpack.ts';
import { OutgoingBytes } from './outgoing-bytes.ts';
import type { Http2Stream } from './stream.ts';

/** While the client has not taken so much, nothing more is handed to the connection. */
const HIGH_BYTES = 1_048_576;
/** So much may wait in streams that the client does not read, before its other requests wait as well. */
const MAX_STALLED_BYTES = 16 * 1_048_576;

const SENT = new Uint8Array(0);

/** What goes out over a connection: as much as the client says that it takes, and all of one turn of the event loop together. */
export class Outbox {
  /** Bytes of bodies that the client takes, of all streams together. */
  window = 65_535;
  /** How many frames of bodies were sent. */
  dataFrames = 0;
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #onWritable: () => void;
  readonly #bytes = new OutgoingBytes();
  #isScheduled = false;
  #isWidened = false;
  /** Whether the client must be told, or was told, that answers use no header table. */
  #tableUpdate: 'unasked' | 'due' | 'sent' = 'unasked';
  /** Streams that got something to send in this turn. */
  readonly #ready = new Set<Http2Stream>();
  /** Streams that have something to send and may not; the first has waited longest. */
  readonly #held = new Set<Http2Stream>();
  /** What streams of either kind have. */
  #heldBytes = 0;
  #stalledBytes = 0;

  /** `onWritable`: the client may have taken something. */
  constructor(socket: Socket, clock: Clock, onWritable: () => void) {
    this.#socket = socket;
    this.#clock = clock;
    this.#onWritable = onWritable;
    socket.on('drain', () => {
      this.#pumpAll();
      this.#onWritable();
    });
  }

  /** What waits only for the client to read from the connection. */
  get unreadBytes(): number {
    return this.#bytes.length + this.#socket.writableLength;
  }

  /** What a new answer would wait behind. */
  get unsentBytes(): number {
    return this.unreadBytes + this.#heldBytes - Math.min(this.#stalledBytes, MAX_STALLED_BYTES);
  }

  send(type: number, flags: number, stream: number, payload: Uint8Array): void {
    this.#bytes.begin(payload.length, type, flags, stream);
    this.#bytes.add(payload);
    this.#flushSoon();
  }

  flush(): void {
    const pieces = this.#bytes.take();
    const socket = this.#socket;
    if (pieces.length === 0 || socket.destroyed) return;
    if (pieces.length > 1) socket.cork();
    for (const piece of pieces) socket.write(piece);
    if (pieces.length > 1) socket.uncork();
  }

  /** The client takes more. */
  widen(bytes: number): void {
    this.window += bytes;
    // Once a turn: a frame of 13 bytes must not cost a pass over all streams.
    this.#isWidened = true;
    this.#flushSoon();
  }

  /** The client has set the size of the header table. The next header block must confirm a size within it (RFC 9113, section 4.3.1). */
  confirmHeaderTable(): void {
    if (this.#tableUpdate === 'unasked') this.#tableUpdate = 'due';
  }

  /** Sends what a stream has, as far as the client takes it. */
  pump(stream: Http2Stream): void {
    this.#ready.delete(stream);
    this.#send(stream);
    this.#count(stream);
    if (stream.unsentBytes > 0) this.#held.add(stream);
    else this.#held.delete(stream);
  }

  /** {@link pump} at the end of the turn: by then it may have more, which then shares its frames. */
  pumpSoon(stream: Http2Stream): void {
    this.#count(stream);
    // Who waits for the client is sent when that takes more.
    if (this.#held.has(stream)) return;
    this.#ready.add(stream);
    this.#flushSoon();
  }

  forget(stream: Http2Stream): void {
    this.#ready.delete(stream);
    this.#held.delete(stream);
    this.#heldBytes -= stream.heldBytes;
    this.#stalledBytes -= stream.stalledBytes;
    stream.heldBytes = stream.stalledBytes = 0;
    // Others may have waited for that room.
    this.#flushSoon();
  }

  close(): void {
    this.#bytes.take();
    this.#ready.clear();
    this.#held.clear();
  }

  #count(stream: Http2Stream): void {
    this.#heldBytes += stream.unsentBytes - stream.heldBytes;
    stream.heldBytes = stream.unsentBytes;
    const stalled = stream.window <= 0 && stream.tail === null ? stream.unsentBytes : 0;
    this.#stalledBytes += stalled - stream.stalledBytes;
    stream.stalledBytes = stalled;
  }

  #flushSoon(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#clock.defer(() => {
      this.#isScheduled = false;
      if (this.#isWidened) this.#pumpAll();
      for (const stream of this.#ready) stream.flush();
      this.flush();
      this.#onWritable();
    });
  }

  #pumpAll(): void {
    this.#isWidened = false;
    for (const stream of [...this.#held]) {
      if (!this.#hasCapacity) return;
      // Who has its turn goes to the end.
      this.#held.delete(stream);
      this.#held.add(stream);
      stream.flush();
    }
  }

  get #hasCapacity(): boolean {
    return this.window > 0 && this.unreadBytes < HIGH_BYTES;
  }

  #send(stream: Http2Stream): void {
    const { id, head, tail } = stream;
    if (head !== null) {
      stream.head = null;
      this.#sendHeaders(id, 0, head);
    }
    while (stream.unsentBytes > 0 && stream.window > 0 && this.#hasCapacity) this.#sendData(stream);
    if (tail === null || stream.unsentBytes > 0) return;
    stream.isOver = true;
    this.#sendHeaders(id, FLAG.endStream, tail);
  }

  #sendHeaders(id: number, flags: number, encoded: Buffer): void {
    let rest = encoded;
    if (this.#tableUpdate === 'due') {
      rest = Buffer.concat([NO_TABLE, encoded]);
      this.#tableUpdate = 'sent';
    }
    let type: number = FRAME.headers;
    for (; rest.length > MAX_FRAME_BYTES; rest = rest.subarray(MAX_FRAME_BYTES)) {
      this.send(type, flags, id, rest.subarray(0, MAX_FRAME_BYTES));
      [type, flags] = [FRAME.continuation, 0];
    }
    this.send(type, flags | FLAG.endHeaders, id, rest);
  }

  /** Sends one frame, of as many pieces as it holds. */
  #sendData(stream: Http2Stream): void {
    const { body } = stream;
    const length = Math.min(stream.unsentBytes, MAX_FRAME_BYTES, stream.window, this.window);
    this.#bytes.begin(length, FRAME.data, 0, stream.id);
    for (let left = length; left > 0;) {
      const first = body[stream.firstUnsent] as Uint8Array;
      if (first.length <= left) body[stream.firstUnsent++] = SENT;
      else body[stream.firstUnsent] = first.subarray(left);
      this.#bytes.add(first.length <= left ? first : first.subarray(0, left));
      left -= Math.min(left, first.length);
    }
    stream.dropSent();
    stream.unsentBytes -= length;
    stream.window -= length;
    this.window -= length;
    this.dataFrames++;
    this.#flushSoon();
  }
}
