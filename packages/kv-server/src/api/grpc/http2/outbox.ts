import type { Socket } from 'node:net';

import type { Clock } from '@seaworthy/core';

import { SLICE_BYTES, type OutputAccount } from '../../../admission/output-account.ts';
import { FLAG, FRAME, MAX_FRAME_BYTES } from './frames.ts';
import { NO_TABLE } from './hpack.ts';
import { OutgoingBytes } from './outgoing-bytes.ts';
import { StalledStreams } from './stalled-streams.ts';
import type { Http2Stream } from './stream.ts';

/** High-water mark: no more DATA frames are queued while this many bytes wait for the socket. */
const HIGH_WATER_BYTES = SLICE_BYTES;
const WRITES_PER_TICK = 4;
/**
 * Streams take turns, so each stream counts as at most this many queued bytes. That leaves capacity for the long
 * answers of other streams.
 */
export const STREAM_SHARE_BYTES: number = SLICE_BYTES / 2;
/** The client acknowledges this PING once it has received everything that was sent before the PING. */
const RECEIPT_PING = Buffer.from('received');

/** The connection's account of unsent bytes. */
export type Output = Pick<OutputAccount, 'hold' | 'isBlocked' | 'progressAt' | 'reportDrop'>;

const SENT = new Uint8Array(0);

/**
 * The send side of an HTTP/2 connection. Applies flow control (RFC 9113, section 5.2), sends one frame of
 * each stream in turn, and coalesces the frames of each tick of the event loop into one write.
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
  /** The state of the table size update which tells the client that responses use no dynamic table. */
  #tableUpdate: 'unasked' | 'due' | 'sent' = 'unasked';
  /** The streams that have both data and some stream window left. The first of them sends next. */
  readonly #ready = new Set<Http2Stream>();
  /** Unsent bytes of all streams. */
  #heldBytes = 0;
  /** The sum of {@link shareOf} all streams. */
  #sharesBytes = 0;
  readonly #stalled: StalledStreams;
  readonly #output: Output;

  /** `onWritable` is called when the amount of unsent data may have dropped. */
  constructor(socket: Socket, clock: Clock, output: Output, onWritable: () => void) {
    this.#output = output;
    this.#socket = socket;
    this.#clock = clock;
    this.#stalled = new StalledStreams(clock, () => {
      this.send(FRAME.ping, 0, 0, RECEIPT_PING);
      this.#updateBlocked();
    });
    this.#onWritable = onWritable;
    socket.on('drain', () => this.#flushSoon());
  }

  /** Framed bytes that wait only for the socket to drain. */
  get unreadBytes(): number {
    return this.#bytes.length + this.#socket.writableLength;
  }

  /** Bytes that a new response would wait behind. */
  get queuedBytes(): number {
    // Do not count the bytes up to the high-water mark, because the socket is kept that full for as long as any stream
    // has data.
    return Math.max(0, this.unreadBytes - HIGH_WATER_BYTES) + this.#sharesBytes + this.#stalled.excessBytes;
  }

  /** All unsent bytes, except the bytes that a few stalled streams are allowed to hold. */
  get unsentBytes(): number {
    return this.unreadBytes + this.#heldBytes - this.#stalled.exemptBytes;
  }

  /** Whether any stream has data that waits for the client. */
  get holdsData(): boolean {
    return this.#heldBytes > 0;
  }

  /** The unsent bytes that count when the session decides whether to accept more requests. */
  get excessBytes(): number {
    return this.unreadBytes + this.#heldBytes - this.#stalled.toleratedBytes;
  }

  /**
   * Resets the stalled streams that exceed the limit. A client that reads nothing at all delays only itself, so its
   * streams are not reset.
   */
  resetStalled(): void {
    if (this.#hasCapacity) this.#stalled.resetExcess();
  }

  /** Resets the streams that the client does not read, as long as `isNeeded` returns true. */
  resetUnread(isNeeded: (stream: Http2Stream) => boolean): void {
    this.#stalled.resetUnread(isNeeded);
  }

  onPingAck(payload: Buffer): void {
    if (RECEIPT_PING.equals(payload)) this.#stalled.onReceipt();
    this.#updateBlocked();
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
    this.#updateBlocked();
    this.#flushSoon();
  }

  /**
   * Call this when the client has set the size of the header table. The next header block must confirm a size within
   * that limit (RFC 9113, section 4.3.1).
   */
  confirmHeaderTable(): void {
    if (this.#tableUpdate === 'unasked') this.#tableUpdate = 'due';
  }

  /**
   * Sends a stream's headers and, unless other streams are waiting, one frame of its data. The rest of the data
   * takes turns with the other streams.
   */
  pump(stream: Http2Stream): void {
    const { id, head, tail } = stream;
    if (head !== null) {
      stream.head = null;
      this.#sendHeaders(id, 0, head);
    }
    if (this.#ready.size === 0) this.#sendData(stream);
    this.pumpSoon(stream);
    if (tail === null || stream.unsentBytes > 0) return;
    stream.isOver = true;
    this.#sendHeaders(id, FLAG.endStream, tail);
  }

  /** Starts sending a stream's data at the end of the tick, so that later writes in the same tick share its frames. */
  pumpSoon(stream: Http2Stream): void {
    this.#count(stream, stream.unsentBytes);
    if (stream.unsentBytes === 0 || stream.window <= 0) return;
    this.#ready.add(stream);
    if (this.#hasCapacity) this.#flushSoon();
  }

  /** Whether more data of the stream would have to wait for the client. */
  holdsUp({ window, unsentBytes }: Http2Stream): boolean {
    return window <= unsentBytes || !this.#hasCapacity;
  }

  forget(stream: Http2Stream): void {
    this.#ready.delete(stream);
    this.#count(stream, 0);
    // Other streams may have waited for the capacity that this frees.
    this.#flushSoon();
  }

  close(): void {
    this.#bytes.take();
    this.#ready.clear();
    this.#addHeld(-this.#heldBytes);
  }

  #addHeld(bytes: number): void {
    this.#heldBytes += bytes;
    if (bytes !== 0) this.#output.hold(bytes);
    this.#updateBlocked();
  }

  #updateBlocked(): void {
    this.#output.isBlocked = this.#heldBytes > 0 && (this.window <= 0 || this.#stalled.awaitsReceipt);
  }

  #count(stream: Http2Stream, bytes: number): void {
    this.#sharesBytes -= shareOf(stream);
    this.#addHeld(bytes - stream.heldBytes);
    stream.heldBytes = bytes;
    this.#stalled.update(stream, stream.window <= 0 ? bytes : 0);
    this.#sharesBytes += shareOf(stream);
  }

  #flushSoon(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#clock.defer(() => {
      let writes = 0;
      do {
        this.#takeTurns();
        this.flush();
      } while (this.#canSend && ++writes < WRITES_PER_TICK);
      this.#isScheduled = false;
      if (this.#canSend) this.#flushSoon();
      this.#onWritable();
    });
  }

  #takeTurns(): void {
    for (const stream of this.#ready) {
      if (!this.#hasCapacity) return;
      this.#ready.delete(stream);
      this.#sendData(stream);
      // Ends the stream, or moves it to the back of the queue.
      stream.flush();
    }
  }

  get #canSend(): boolean {
    return this.#ready.size > 0 && this.#hasCapacity;
  }

  get #hasCapacity(): boolean {
    return this.window > 0 && this.unreadBytes < HIGH_WATER_BYTES;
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

  /** Sends one DATA frame if flow control allows it, filled from as many chunks as fit. */
  #sendData(stream: Http2Stream): void {
    const { body } = stream;
    const length = Math.min(stream.unsentBytes, MAX_FRAME_BYTES, stream.window, this.window);
    if (length <= 0 || !this.#hasCapacity) return;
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

function shareOf({ heldBytes, stalledBytes }: Http2Stream): number {
  return Math.min(heldBytes - stalledBytes, STREAM_SHARE_BYTES);
}
