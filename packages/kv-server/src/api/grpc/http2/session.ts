import type { Socket } from 'node:net';

import type { Cancel, Clock } from '@seaworthy/core';

import { rememberLast } from '../../../util/remember-last.ts';
import { HTTP2_CODES, Http2Error, type Http2Code } from './errors.ts';
import { checkFrame, contentOf, MAX_WINDOW, readSettings } from './frame-rules.ts';
import {
  encodeSettingValues,
  FLAG,
  FRAME,
  FrameReader,
  numbers,
  PREFACE,
  SETTING,
  type Frame,
} from './frames.ts';
import { HeaderBlocks, MAX_HEADER_BYTES, type HeaderBlock } from './header-blocks.ts';
import type { Header } from './hpack.ts';
import { Outbox, type Output } from './outbox.ts';
import { areTrailers, checkRequest } from './request-headers.ts';
import { Http2Stream, type StreamLink, type StreamListener } from './stream.ts';

export interface SessionOptions {
  readonly socket: Socket;
  readonly clock: Clock;
  readonly output: Output;
  /** Maximum number of concurrent streams. */
  readonly maxStreams: number;
  /** Returns true if it has put the received bytes back into the socket, to be read later. Default: never. */
  readonly postpones?: (piece: Buffer) => boolean;
  /** Wraps the reading of all frames that arrived at once, so that their requests can be batched. */
  readonly together?: (read: () => void) => void;
  /** Called for each well-formed request. Returns the listener for the rest of its stream. */
  readonly onRequest: (stream: Http2Stream, headers: readonly Header[]) => StreamListener;
  /** Called when the amount of unsent data may have dropped. */
  readonly onWritable: () => void;
  /** Called once when the connection ends, with the client's protocol violation if that was the cause. */
  readonly onEnd: (violation: Http2Error | null) => void;
  /** Called with an error that the client did not cause. The connection ends. */
  readonly onInternal: (error: unknown) => void;
}

const INITIAL_WINDOW = 65_535;
/** The receive window of a stream. The listener must limit how much of the data it keeps. */
const STREAM_WINDOW = 1_048_576;
const CONNECTION_WINDOW = 16 * 1_048_576;
/**
 * Flood protection (RFC 9113, section 10.5). The connection ends if the client sends more than this many frames per
 * second that carry no request.
 */
const MAX_IDLE_FRAMES = 10_000;
/** Adjusting the windows of this many streams counts as one frame towards the flood limit. */
const STREAMS_PER_FRAME = 16;
const HANDSHAKE_MS = 10_000;
/** Keepalive: a client is pinged after `SILENCE_MS` of silence, and must respond within `ANSWER_MS`. */
export const SILENCE_MS = 60_000;
export const ANSWER_MS = 20_000;
/**
 * The first GOAWAY names the highest possible stream id, so that requests already in flight are still served (section
 * 6.8).
 */
const ANY_STREAM = 2 ** 31 - 1;
/** The PING that follows the first GOAWAY. Its acknowledgement arrives after the client's last request. */
const DRAIN_PING = Buffer.from('draining');
/** Time for a client to read the GOAWAY after a protocol violation. */
const LINGER_MS = 1_000;
/**
 * Backpressure. When more than this many framed bytes wait for the socket, reading from the socket is paused. When more
 * than this many bytes are unsent in total, the receive window is not replenished.
 */
const PAUSE_BYTES = 4 * 1_048_576;

/**
 * The server side of one HTTP/2 connection (RFC 9113), which multiplexes many requests.
 *
 * We implement HTTP/2 ourselves for speed. A unary call costs 13 µs of CPU here and 59 µs with `node:http2`, which
 * creates a duplex stream and header objects for each call. The difference is as large as all the other work of a put.
 * This implementation has only what a gRPC server needs: no push, no priorities, and no dynamic table for responses.
 * `conformance.test.ts` goes through the requirements of the RFCs by section.
 */
export class Http2Session implements StreamLink {
  readonly #options: SessionOptions;
  readonly #reader = new FrameReader();
  readonly #blocks = new HeaderBlocks();
  readonly #streams = new Map<number, Http2Stream>();
  readonly #checkRequest = rememberLast(checkRequest);
  readonly #outbox: Outbox;
  #preface: Buffer | null = Buffer.alloc(0);
  #hasSettings = false;
  #lastStream = 0;
  /** The last stream id that a GOAWAY has named. A later GOAWAY must not name a higher id (section 6.8). */
  #lastServed: number | null = null;
  /** Bytes received since the last WINDOW_UPDATE for the connection. */
  #received = 0;
  #initialWindow = INITIAL_WINDOW;
  #idleFrames = 0;
  #idleSince = 0;
  #dataFramesAtPing = 0;
  #isDraining = false;
  #isClosing = false;
  #isOver = false;
  readonly #cancelHandshake: Cancel;
  #hasReceived = false;
  /** Cancels the keepalive timer. */
  #cancelSilence: Cancel;

  constructor(options: SessionOptions) {
    const { socket, clock, maxStreams } = options;
    this.#options = options;
    this.#outbox = new Outbox(socket, clock, options.output, () => this.#onWritable());
    socket.setNoDelay(true).setKeepAlive(true, 60_000);
    socket.on('data', (piece: Buffer) => this.#onBytes(piece));
    socket.on('error', () => socket.destroy());
    socket.on('end', () => socket.destroy());
    socket.on('close', () => this.#onClose(null));
    this.#cancelHandshake = clock.schedule(HANDSHAKE_MS, () => socket.destroy());
    this.#cancelSilence = clock.schedule(SILENCE_MS, () => this.#onSilence());
    const settings = encodeSettingValues([
      [SETTING.maxStreams, maxStreams],
      [SETTING.initialWindow, STREAM_WINDOW],
      [SETTING.maxHeaders, MAX_HEADER_BYTES],
    ]);
    this.#outbox.send(FRAME.settings, 0, 0, settings);
    this.#outbox.send(FRAME.windowUpdate, 0, 0, numbers(CONNECTION_WINDOW - INITIAL_WINDOW));
    socket.resume();
  }

  /** Number of open streams. */
  get open(): number {
    return this.#streams.size;
  }

  /** The send side, for the connection's backpressure. */
  get outbox(): Pick<Outbox, 'unsentBytes' | 'queuedBytes' | 'holdsData' | 'resetStalled' | 'resetUnread'> {
    return this.#outbox;
  }

  /** Whether the client is running out of window for its requests, because it has not read its answers. */
  get withholdsWindow(): boolean {
    return this.#received > CONNECTION_WINDOW / 2 && this.#outbox.excessBytes > PAUSE_BYTES;
  }

  /** Whether the client may open further streams. */
  get takesRequests(): boolean {
    return !this.#isClosing && !this.#isOver;
  }

  /** Tells the client to open no more streams, and calls {@link close} once the client has confirmed that. */
  drain(): void {
    if (this.#isDraining || !this.takesRequests) return;
    this.#isDraining = true;
    this.#outbox.send(FRAME.goAway, 0, 0, numbers(ANY_STREAM, HTTP2_CODES.none));
    this.#outbox.send(FRAME.ping, 0, 0, DRAIN_PING);
    this.#outbox.flush();
  }

  /** Graceful shutdown: sends GOAWAY, and closes when the open streams are done. */
  close(): void {
    if (this.#isClosing || this.#isOver) return;
    this.#isClosing = true;
    this.#sendGoAway('none', '');
    this.#endIfDone();
  }

  closeNow(): void {
    this.#options.socket.destroy();
  }

  /** @internal */
  pump(stream: Http2Stream): void {
    this.#outbox.pump(stream);
    if (stream.isOver) this.#forget(stream);
  }

  /** @internal */
  pumpSoon(stream: Http2Stream): void {
    this.#outbox.pumpSoon(stream);
  }

  /** @internal */
  holdsUp(stream: Http2Stream): boolean {
    return this.#outbox.holdsUp(stream);
  }

  reset(stream: Http2Stream, code: Http2Code): void {
    stream.isOver = true;
    stream.tail = null;
    this.#outbox.forget(stream);
    this.#sendReset(stream.id, code);
    this.#forget(stream);
    stream.listener?.onAbort();
  }

  /** @internal */
  reportDrop(what: string): void {
    this.#options.output.reportDrop(what);
  }

  #sendReset(id: number, code: Http2Code): void {
    this.#outbox.send(FRAME.reset, 0, id, numbers(HTTP2_CODES[code]));
  }

  /**
   * Removes a finished stream. If the client is still sending, RST_STREAM with NO_ERROR stops it (section
   * 8.1).
   */
  #forget(stream: Http2Stream): void {
    if (!this.#streams.delete(stream.id)) return;
    if (!stream.isHalfClosed && stream.tail !== null) this.#sendReset(stream.id, 'none');
    this.#endIfDone();
  }

  #endIfDone(): void {
    if (!this.#isClosing || this.#streams.size > 0) return;
    this.#outbox.flush();
    this.#options.socket.end();
  }

  #onClose(violation: Http2Error | null): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#cancelHandshake();
    this.#cancelSilence();
    this.#outbox.close();
    for (const stream of this.#streams.values()) {
      stream.isOver = true;
      stream.listener?.onAbort();
    }
    this.#streams.clear();
    this.#options.onEnd(violation);
  }

  /** The keepalive timer. Detects a dead client, so that its connection slot and its watches are released. */
  #onSilence(): void {
    const { socket, clock, output } = this.#options;
    // The server does not read from a paused socket, so the client's silence proves nothing in that case.
    if (this.#hasReceived || socket.isPaused()) {
      this.#hasReceived = false;
      this.#cancelSilence = clock.schedule(SILENCE_MS, () => this.#onSilence());
      return;
    }
    this.#outbox.send(FRAME.ping, 0, 0, Buffer.alloc(8));
    this.#cancelSilence = clock.schedule(ANSWER_MS, () => {
      // On a slow link, the ping may still be queued behind answers, so a client that is reading counts as alive.
      if (this.#hasReceived || clock.monotonicNow() - output.progressAt < ANSWER_MS) return this.#onSilence();
      if (this.#outbox.holdsData)
        output.reportDrop(`the connection was closed: no response to a ping for ${ANSWER_MS} ms`);
      socket.destroy();
    });
  }

  #onBytes(piece: Buffer): void {
    if (this.#isOver) return;
    this.#hasReceived = true;
    if (this.#options.postpones?.(piece) === true) return;
    try {
      const rest = this.#preface === null ? piece : this.#takePreface(this.#preface, piece);
      const { together = (read) => read() } = this.#options;
      if (rest !== null) together(() => this.#readFrames(rest));
      if (this.#isOver) return;
    } catch (error) {
      const violation = error instanceof Http2Error ? error : null;
      if (violation === null) this.#options.onInternal(error);
      this.#sendGoAway(violation?.code ?? 'internal', violation?.message ?? '');
      this.#onClose(violation);
      const { socket, clock } = this.#options;
      socket.end();
      socket.once(
        'close',
        clock.schedule(LINGER_MS, () => socket.destroy()),
      );
    }
    // Stop reading from a client that does not read its responses or ping acknowledgements. Data that is blocked by
    // flow control must not count, because the WINDOW_UPDATE that unblocks it arrives on this socket.
    if (this.#outbox.unreadBytes > PAUSE_BYTES) this.#options.socket.pause();
  }

  #readFrames(piece: Buffer): void {
    for (const frame of this.#reader.read(piece)) {
      this.#onFrame(frame);
      if (this.#isOver) return;
    }
  }

  /** Consumes the connection preface. Returns the bytes after it, or null while it is incomplete. */
  #takePreface(before: Buffer, piece: Buffer): Buffer | null {
    const bytes = Buffer.concat([before, piece]);
    const length = Math.min(bytes.length, PREFACE.length);
    if (!bytes.subarray(0, length).equals(PREFACE.subarray(0, length)))
      throw new Http2Error('protocol', 'this is not HTTP/2');
    this.#preface = length < PREFACE.length ? bytes : null;
    return this.#preface === null ? bytes.subarray(length) : null;
  }

  #sendGoAway(code: Http2Code, message: string): void {
    this.#lastServed ??= this.#lastStream;
    const payload = Buffer.concat([numbers(this.#lastServed, HTTP2_CODES[code]), Buffer.from(message)]);
    this.#outbox.send(FRAME.goAway, 0, 0, payload);
    this.#outbox.flush();
  }

  #onWritable(): void {
    const { socket, onWritable } = this.#options;
    if (socket.isPaused() && this.#outbox.unreadBytes <= PAUSE_BYTES) socket.resume();
    this.#updateWindow();
    onWritable();
  }

  #updateWindow(): void {
    if (this.#received <= CONNECTION_WINDOW / 2 || this.withholdsWindow) return;
    this.#outbox.send(FRAME.windowUpdate, 0, 0, numbers(this.#received));
    this.#received = 0;
  }

  #onFrame(frame: Frame): void {
    const { type, flags } = frame;
    if (!this.#hasSettings && (type !== FRAME.settings || (flags & FLAG.ack) !== 0))
      throw new Http2Error('protocol', 'the first frame is not SETTINGS');
    this.#blocks.checkOrder(frame);
    checkFrame(frame);
    switch (type) {
      case FRAME.data:
        return this.#onData(frame);
      case FRAME.headers:
      case FRAME.continuation:
        return this.#onHeaders(this.#blocks.add(frame));
      case FRAME.windowUpdate:
        return this.#onWindow(frame);
      case FRAME.settings:
        return this.#onSettings(frame);
      case FRAME.ping:
        return this.#onPing(frame);
      case FRAME.reset:
        return this.#onReset(frame);
      case FRAME.pushPromise:
        throw new Http2Error('protocol', 'a client cannot push');
      case FRAME.goAway:
        return this.close();
      default:
        // Ignore the frame. PRIORITY is only advisory (section 5.3.2), and all remaining types are unknown.
        this.#countIdle();
    }
  }

  #onData(frame: Frame): void {
    const { length } = frame.payload;
    const stream = this.#knownStream(frame.stream);
    this.#received += length;
    if (this.#received > CONNECTION_WINDOW) throw new Http2Error('flowControl', 'data beyond the window');
    this.#updateWindow();
    const isLast = (frame.flags & FLAG.endStream) !== 0;
    const data = contentOf(frame);
    if (data.length === 0 && !isLast) this.#countIdle();
    // The client may have sent the frame before it received the reset (section 5.1, "closed").
    if (stream === undefined) return;
    if (stream.isHalfClosed) return this.#refuse(stream, 'streamClosed');
    if (stream.missingBytes !== null) stream.missingBytes -= data.length;
    if (hasWrongLength(stream, isLast)) return this.#refuse(stream, 'protocol');
    // Set this before the listener answers, so that a complete request is not reset.
    stream.isHalfClosed = isLast;
    if (length > 0 && !isLast) this.#outbox.send(FRAME.windowUpdate, 0, stream.id, numbers(length));
    if (data.length > 0) stream.listener?.onData(data);
    if (isLast) this.#onEndOf(stream);
  }

  #onEndOf(stream: Http2Stream): void {
    stream.isHalfClosed = true;
    if (!stream.isOver) stream.listener?.onEnd();
  }

  /** Returns undefined for a closed stream, and throws for a stream that was never opened. */
  #knownStream(id: number): Http2Stream | undefined {
    if (id === 0 || id % 2 === 0 || id > this.#lastStream)
      throw new Http2Error('protocol', `stream ${id} was not opened`);
    return this.#streams.get(id);
  }

  /**
   * Resets a stream after a stream error (section 5.4.2). This counts towards the flood limit like a reset by the
   * client. Otherwise the client could evade that limit by provoking resets.
   */
  #refuse(stream: Http2Stream, code: Http2Code): void {
    this.reset(stream, code);
    this.#countIdle();
  }

  #onHeaders(block: HeaderBlock | null): void {
    if (block === null) return;
    const { stream: id, isLast, headers } = block;
    if (id <= this.#lastStream) return this.#onTrailers(block);
    if (id % 2 === 0) throw new Http2Error('protocol', `a client cannot open stream ${id}`);
    this.#lastStream = id;
    if (this.#isClosing || this.#streams.size >= this.#options.maxStreams)
      return this.#sendReset(id, 'refused');
    const stream = new Http2Stream(id, this, this.#initialWindow);
    this.#streams.set(id, stream);
    if (headers === null) return this.#refuse(stream, 'calm');
    const head = this.#checkRequest(headers);
    stream.missingBytes = head?.contentLength ?? null;
    if (head === null || hasWrongLength(stream, isLast)) return this.#refuse(stream, 'protocol');
    stream.isHalfClosed = isLast;
    stream.listener = this.#options.onRequest(stream, headers);
    if (isLast) this.#onEndOf(stream);
  }

  #onTrailers({ stream: id, isLast, headers }: HeaderBlock): void {
    const stream = this.#knownStream(id);
    if (stream === undefined) {
      // The client may have sent trailers before it received the reset, which is harmless. A new request is an error,
      // because its stream id was already used or skipped (section 5.1.1).
      if (headers?.some(({ name }) => name === ':method') === true)
        throw new Http2Error('protocol', `stream ${id} is opened after stream ${this.#lastStream}`);
      return this.#countIdle();
    }
    if (stream.isHalfClosed) return this.#refuse(stream, 'streamClosed');
    if (headers === null) return this.#refuse(stream, 'calm');
    if (!isLast || !areTrailers(headers) || hasWrongLength(stream, true))
      return this.#refuse(stream, 'protocol');
    this.#onEndOf(stream);
  }

  #onWindow(frame: Frame): void {
    const more = frame.payload.readUInt32BE(0) & MAX_WINDOW;
    const code = more === 0 ? 'protocol' : 'flowControl';
    if (frame.stream === 0) {
      if (more === 0 || this.#outbox.window + more > MAX_WINDOW)
        throw new Http2Error(code, `a window that grows by ${more}`);
      return this.#outbox.widen(more);
    }
    const stream = this.#knownStream(frame.stream);
    if (stream === undefined) return;
    if (more === 0 || stream.window + more > MAX_WINDOW) return this.#refuse(stream, code);
    stream.window += more;
    this.pump(stream);
  }

  #onSettings({ flags, payload }: Frame): void {
    if (this.#hasSettings) this.#countIdle();
    if ((flags & FLAG.ack) !== 0) return;
    this.#hasSettings = true;
    this.#cancelHandshake();
    const { initialWindow, setsHeaderTable } = readSettings(payload);
    // Acknowledge first. The client applies its settings only when it gets the acknowledgement, and would refuse any
    // earlier frame that relies on those settings.
    this.#outbox.send(FRAME.settings, FLAG.ack, 0, Buffer.alloc(0));
    if (setsHeaderTable) this.#outbox.confirmHeaderTable();
    if (initialWindow !== null) this.#setInitialWindow(initialWindow);
  }

  /** Section 6.9.2. */
  #setInitialWindow(window: number): void {
    const more = window - this.#initialWindow;
    this.#initialWindow = window;
    this.#countIdle(this.#streams.size / STREAMS_PER_FRAME);
    for (const stream of [...this.#streams.values()]) {
      stream.window += more;
      if (stream.window > MAX_WINDOW)
        throw new Http2Error('flowControl', `a window of ${stream.window} bytes`);
      if (more > 0) stream.flush();
    }
  }

  #onPing(frame: Frame): void {
    if ((frame.flags & FLAG.ack) !== 0) {
      if (this.#isDraining && DRAIN_PING.equals(frame.payload)) this.close();
      return this.#outbox.onPingAck(frame.payload);
    }
    // gRPC clients ping after each response to estimate the bandwidth-delay product; such pings are not a
    // flood.
    if (this.#outbox.dataFrames === this.#dataFramesAtPing) this.#countIdle();
    this.#dataFramesAtPing = this.#outbox.dataFrames;
    this.#outbox.send(FRAME.ping, FLAG.ack, 0, frame.payload);
  }

  #onReset(frame: Frame): void {
    const stream = this.#knownStream(frame.stream);
    this.#countIdle();
    if (stream === undefined) return;
    stream.isOver = true;
    this.#outbox.forget(stream);
    this.#streams.delete(stream.id);
    stream.listener?.onAbort();
    this.#endIfDone();
  }

  /** Counts frames that carry no request towards the flood limit, because they cost the server more than the sender. */
  #countIdle(frames = 1): void {
    const now = this.#options.clock.monotonicNow();
    if (now - this.#idleSince > 1_000) {
      this.#idleSince = now;
      this.#idleFrames = 0;
    }
    this.#idleFrames += frames;
    if (this.#idleFrames > MAX_IDLE_FRAMES)
      throw new Http2Error('calm', `more than ${MAX_IDLE_FRAMES} frames in a second that carry no request`);
  }
}

/**
 * Whether the length of a request body differs from its `content-length`, which makes the request malformed (section
 * 8.1.1).
 */
function hasWrongLength({ missingBytes }: Http2Stream, isWhole: boolean): boolean {
  return missingBytes !== null && (isWhole ? missingBytes !== 0 : missingBytes < 0);
}
