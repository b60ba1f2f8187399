import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

import type { OutputAccount } from '../../../admission/output-account.ts';
import { FLAG, FRAME, MAX_FRAME_BYTES } from './frames.ts';
import { NO_TABLE } from './hpack.ts';
import { OutgoingBytes } from './outgoing-bytes.ts';
import { StalledStreams } from './stalled-streams.ts';
import type { Http2Stream } from './stream.ts';

/** High-water mark: no more DATA frames are queued while this many bytes wait for the socket. */
const HIGH_WATER_BYTES = 1_048_576;

/** The connection's account of unsent bytes. */
export type Output = Pick<OutputAccount, 'hold' | 'isBlocked'>;

const SENT = new Uint8Array(0);

/**
 * The send side of an HTTP/2 connection. Applies flow control (RFC 9113, section 5.2), serves blocked streams
 * round robin, and coalesces the frames of each tick of the event loop into one write.
 */
export class Outbox {
  /** The connection's send window. */
  window = 65_535;
  /** Number of DATA frames sent. */
  dataFrames = 0;
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #onWritable: () => void;
  readonly #bytes = new OutgoingBytes();
  #isScheduled = false;
  #isWidened = false;
  /** The state of the table size update which tells the client that responses use no dynamic table. */
  #tableUpdate: 'unasked' | 'due' | 'sent' = 'unasked';
  /** Streams that were written to in this tick. */
  readonly #ready = new Set<Http2Stream>();
  /** Streams that are blocked by flow control or the socket, the longest waiting first. */
  readonly #held = new Set<Http2Stream>();
  /** Unsent bytes of the streams in `#ready` and `#held`. */
  #heldBytes = 0;
  readonly #stalled: StalledStreams;
  readonly #output: Output;

  /** `onWritable` is called when the amount of unsent data may have dropped. */
  constructor(socket: Socket, clock: Clock, output: Output, onWritable: () => void) {
    this.#output = output;
    this.#socket = socket;
    this.#clock = clock;
    this.#stalled = new StalledStreams(clock);
    this.#onWritable = onWritable;
    socket.on('drain', () => {
      this.#pumpAll();
      this.#onWritable();
    });
  }

  /** Framed bytes that wait only for the socket to drain. */
  get unreadBytes(): number {
    return this.#bytes.length + this.#socket.writableLength;
  }

  /** Bytes that a new response would wait behind. */
  get unsentBytes(): number {
    return this.unreadBytes + this.#heldBytes - this.#stalled.exemptBytes;
  }

  /** Whether any stream has data that waits for the client. */
  get holdsData(): boolean {
    return this.#heldBytes > 0;
  }

  /** Unsent bytes that are a reason to take no more requests. */
  get excessBytes(): number {
    return this.unreadBytes + this.#heldBytes - this.#stalled.toleratedBytes;
  }

  /** A client that reads nothing at all holds up only itself, and keeps its streams. */
  resetStalled(): void {
    if (this.#hasCapacity) this.#stalled.resetExcess();
  }

  /** Resets the streams that their client does not read, for as long as `isNeeded`. */
  resetUnread(isNeeded: () => boolean): void {
    this.#stalled.resetUnread(isNeeded);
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
    this.#output.hold(0);
  }

  /** Applies a WINDOW_UPDATE for the connection. */
  widen(bytes: number): void {
    this.window += bytes;
    // Deferred to the end of the tick: a frame of 13 bytes must not cost a pass over all streams.
    this.#isWidened = true;
    this.#flushSoon();
  }

  /**
   * The client has set the size of the header table. The next header block must confirm a size within it (RFC
   * 9113, section 4.3.1).
   */
  confirmHeaderTable(): void {
    if (this.#tableUpdate === 'unasked') this.#tableUpdate = 'due';
  }

  /** Sends a stream's pending data, as far as flow control allows. */
  pump(stream: Http2Stream): void {
    this.#ready.delete(stream);
    this.#send(stream);
    this.#count(stream);
    if (stream.unsentBytes > 0) this.#held.add(stream);
    else this.#held.delete(stream);
  }

  /** {@link pump} at the end of the tick, so that later writes share its frames. */
  pumpSoon(stream: Http2Stream): void {
    this.#count(stream);
    // A blocked stream is flushed when a window opens or the socket drains.
    if (this.#held.has(stream)) return;
    this.#ready.add(stream);
    this.#flushSoon();
  }

  forget(stream: Http2Stream): void {
    this.#ready.delete(stream);
    this.#held.delete(stream);
    this.#addHeld(-stream.heldBytes);
    this.#stalled.update(stream, 0);
    stream.heldBytes = 0;
    // Other streams may have waited for the capacity that this frees.
    this.#flushSoon();
  }

  close(): void {
    this.#bytes.take();
    this.#ready.clear();
    this.#held.clear();
    this.#addHeld(-this.#heldBytes);
  }

  #addHeld(bytes: number): void {
    this.#heldBytes += bytes;
    if (bytes !== 0) this.#output.hold(bytes);
    this.#output.isBlocked = this.window <= 0;
  }

  #count(stream: Http2Stream): void {
    this.#addHeld(stream.unsentBytes - stream.heldBytes);
    stream.heldBytes = stream.unsentBytes;
    this.#stalled.update(stream, stream.window <= 0 ? stream.unsentBytes : 0);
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
      // Round robin: move the stream to the back.
      this.#held.delete(stream);
      this.#held.add(stream);
      stream.flush();
    }
  }

  get #hasCapacity(): boolean {
    return this.window > 0 && this.unreadBytes < HIGH_WATER_BYTES;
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

  /** Sends one DATA frame, filled from as many chunks as fit. */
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
