import type { Socket } from 'node:net';

import type { Cancel, Clock } from '@seaworthy/core';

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
import { Outbox } from './outbox.ts';
import { areTrailers, checkRequest } from './request-headers.ts';
import { Http2Stream, type StreamLink, type StreamListener } from './stream.ts';

export interface SessionOptions {
  readonly socket: Socket;
  readonly clock: Clock;
  /** Requests that may be under way at a time. */
  readonly maxStreams: number;
  /** A well-formed request began; returns who hears the rest of it. */
  readonly onRequest: (stream: Http2Stream, headers: readonly Header[]) => StreamListener;
  /** The client may have taken something of what there is for it. */
  readonly onWritable: () => void;
  /** Called once, when the connection is over; with what the client did wrong, if that was why. */
  readonly onEnd: (violation: Http2Error | null) => void;
  /** Called with an error that the client did not cause. The connection ends. */
  readonly onInternal: (error: unknown) => void;
}

const INITIAL_WINDOW = 65_535;
/** What each request may send before it hears more. What is kept of it is for the listener to limit. */
const STREAM_WINDOW = 1_048_576;
const CONNECTION_WINDOW = 16 * 1_048_576;
/** So many frames in a second that ask for nothing are taken for an attack. */
const MAX_IDLE_FRAMES = 10_000;
/** To change the windows of so many streams costs about as much as one such frame. */
const STREAMS_PER_FRAME = 16;
const HANDSHAKE_MS = 10_000;
/** A client that says nothing for so long is asked whether it is still there, and how long it may take to answer. */
export const SILENCE_MS = 60_000;
export const ANSWER_MS = 20_000;
/** How long a client that broke a rule may take to hear which. */
const LINGER_MS = 1_000;
/** What a client may leave unread before nothing more of it is read, or untaken before it may send no more bodies. */
const PAUSE_BYTES = 4 * 1_048_576;

/**
 * One connection of a client that speaks HTTP/2 (RFC 9113), which bears many requests at a time.
 *
 * It is written by hand for speed: a unary call costs 13 µs of CPU here and 59 µs with `node:http2`, which makes a duplex stream and
 * header objects for each. That difference is as much as all the rest of a put. It has only what a gRPC server needs: no push, no
 * priorities, and no header table for answers. `conformance.test.ts` goes through the requirements of the RFCs by section.
 */
export class Http2Session implements StreamLink {
  readonly #options: SessionOptions;
  readonly #reader = new FrameReader();
  readonly #blocks = new HeaderBlocks();
  readonly #streams = new Map<number, Http2Stream>();
  readonly #outbox: Outbox;
  #preface: Buffer | null = Buffer.alloc(0);
  #hasSettings = false;
  #lastStream = 0;
  /** The last stream that a GOAWAY has named. A later one must not name a higher one (section 6.8). */
  #lastServed: number | null = null;
  /** What was received since the client heard that it may send more. */
  #received = 0;
  #initialWindow = INITIAL_WINDOW;
  #idleFrames = 0;
  #idleSince = 0;
  #dataFramesAtPing = 0;
  #isClosing = false;
  #isOver = false;
  readonly #cancelHandshake: Cancel;
  #hasReceived = false;
  /** Stops the wait for the end of a silence. */
  #cancelSilence: Cancel;

  constructor(options: SessionOptions) {
    const { socket, clock, maxStreams } = options;
    this.#options = options;
    this.#outbox = new Outbox(socket, clock, () => this.#onWritable());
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

  /** Requests that are under way. */
  get open(): number {
    return this.#streams.size;
  }

  /** What a new answer would wait behind. */
  get unsentBytes(): number {
    return this.#outbox.unsentBytes;
  }

  /** Takes no new requests, and ends when those under way have their answers. */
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
  reset(stream: Http2Stream, code: Http2Code): void {
    stream.isOver = true;
    stream.tail = null;
    this.#outbox.forget(stream);
    this.#sendReset(stream.id, code);
    this.#forget(stream);
    stream.listener?.onAbort();
  }

  #sendReset(id: number, code: Http2Code): void {
    this.#outbox.send(FRAME.reset, 0, id, numbers(HTTP2_CODES[code]));
  }

  /** The answer was sent. Who goes on asking hears that nobody listens. */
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

  /** Time has passed. Whoever vanished without a word gives back its place and its watches. */
  #onSilence(): void {
    const { socket, clock } = this.#options;
    // Who leaves too much unread is not heard.
    if (this.#hasReceived || socket.isPaused()) {
      this.#hasReceived = false;
      this.#cancelSilence = clock.schedule(SILENCE_MS, () => this.#onSilence());
      return;
    }
    this.#outbox.send(FRAME.ping, 0, 0, Buffer.alloc(8));
    this.#cancelSilence = clock.schedule(ANSWER_MS, () => {
      if (this.#hasReceived) this.#onSilence();
      else socket.destroy();
    });
  }

  #onBytes(piece: Buffer): void {
    if (this.#isOver) return;
    this.#hasReceived = true;
    try {
      const rest = this.#preface === null ? piece : this.#takePreface(this.#preface, piece);
      if (rest !== null)
        for (const frame of this.#reader.read(rest)) {
          this.#onFrame(frame);
          if (this.#isOver) return;
        }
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
    // Whoever does not read its answers, or those to its pings, is not heard either.
    // What waits for a wider window must not count: the client says so over this very connection.
    if (this.#outbox.unreadBytes > PAUSE_BYTES) this.#options.socket.pause();
  }

  /** What comes behind it; null as long as it is not whole. */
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
    if (this.#received <= CONNECTION_WINDOW / 2 || this.#outbox.unsentBytes > PAUSE_BYTES) return;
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
        // PRIORITY is advice (section 5.3.2), and other types are unknown.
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
    // It may have been sent before the client heard that nobody listens (section 5.1, "closed").
    if (stream === undefined) return;
    if (stream.isHalfClosed) return this.#refuse(stream, 'streamClosed');
    if (stream.missingBytes !== null) stream.missingBytes -= data.length;
    if (hasWrongLength(stream, isLast)) return this.#refuse(stream, 'protocol');
    // Before the listener answers, so that a complete request is not reset.
    stream.isHalfClosed = isLast;
    if (length > 0 && !isLast) this.#outbox.send(FRAME.windowUpdate, 0, stream.id, numbers(length));
    if (data.length > 0) stream.listener?.onData(data);
    if (isLast) this.#onEndOf(stream);
  }

  #onEndOf(stream: Http2Stream): void {
    stream.isHalfClosed = true;
    if (!stream.isOver) stream.listener?.onEnd();
  }

  /** Undefined for one that is over. */
  #knownStream(id: number): Http2Stream | undefined {
    if (id === 0 || id % 2 === 0 || id > this.#lastStream)
      throw new Http2Error('protocol', `stream ${id} was not opened`);
    return this.#streams.get(id);
  }

  /** A stream error (section 5.4.2). It counts like a reset by the client, which could otherwise have the server reset for it. */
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
    const head = checkRequest(headers);
    stream.missingBytes = head?.contentLength ?? null;
    if (head === null || hasWrongLength(stream, isLast)) return this.#refuse(stream, 'protocol');
    stream.isHalfClosed = isLast;
    stream.listener = this.#options.onRequest(stream, headers);
    if (isLast) this.#onEndOf(stream);
  }

  #onTrailers({ stream: id, isLast, headers }: HeaderBlock): void {
    const stream = this.#knownStream(id);
    if (stream === undefined) {
      // Trailers may cross a reset on the way. A request cannot: its number was used or passed over (section 5.1.1).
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
    // First: the client applies its settings when it has the acknowledgement, and would refuse what uses them earlier.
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
    if ((frame.flags & FLAG.ack) !== 0) return;
    // Clients of gRPC measure the line with a ping after each answer.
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

  /** Frames that ask for nothing cost their sender less than us. */
  #countIdle(frames = 1): void {
    const now = this.#options.clock.monotonicNow();
    if (now - this.#idleSince > 1_000) {
      this.#idleSince = now;
      this.#idleFrames = 0;
    }
    this.#idleFrames += frames;
    if (this.#idleFrames > MAX_IDLE_FRAMES)
      throw new Http2Error('calm', `more than ${MAX_IDLE_FRAMES} frames in a second that ask for nothing`);
  }
}

/** Whether the body of a request differs from its `content-length`, which makes it malformed (section 8.1.1). */
function hasWrongLength({ missingBytes }: Http2Stream, isWhole: boolean): boolean {
  return missingBytes !== null && (isWhole ? missingBytes !== 0 : missingBytes < 0);
}
