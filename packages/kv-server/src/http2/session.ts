import type { Socket } from 'node:net';

import type { Cancel, Clock } from '@seaworthy/core';

import { HTTP2_CODES, Http2Error, type Http2Code } from './errors.ts';
import {
  encodeSettingValues,
  FLAG,
  FRAME,
  FrameReader,
  MAX_FRAME_BYTES,
  numbers,
  PREFACE,
  SETTING,
  type Frame,
} from './frames.ts';
import { HeaderDecoder, type Header } from './hpack.ts';
import { Outbox } from './outbox.ts';
import { Http2Stream, type StreamLink, type StreamListener } from './stream.ts';

export interface SessionOptions {
  readonly socket: Socket;
  readonly clock: Clock;
  /** Requests that may be under way at a time. */
  readonly maxStreams: number;
  /** A request began; returns who hears the rest of it. */
  readonly onRequest: (stream: Http2Stream, headers: readonly Header[]) => StreamListener;
  /** The client may have taken something of what there is for it. */
  readonly onRoom: () => void;
  /** Called once, when the connection is over; with what the client did wrong, if that was why. */
  readonly onEnd: (offence: Http2Error | null) => void;
}

const INITIAL_WINDOW = 65_535;
/** What each request may send before it hears more. What is kept of it is for the listener to limit. */
const STREAM_WINDOW = 1_048_576;
const CONNECTION_WINDOW = 16 * 1_048_576;
const MAX_WINDOW = 0x7fff_ffff;
const MAX_HEADER_BYTES = 32_768;
const MAX_HEADER_FRAMES = 8;
/** So many frames in a second that ask for nothing are taken for an attack. */
const MAX_IDLE_FRAMES = 10_000;
const HANDSHAKE_MS = 10_000;
/** A client that says nothing for so long is asked whether it is still there, and how long it may take to answer. */
const SILENCE_MS = 60_000;
const ANSWER_MS = 20_000;
/** How long a client that broke a rule may take to hear which. */
const GOODBYE_MS = 1_000;
/** What a client may leave unread before nothing more of it is read, or untaken before it may send no more bodies. */
const PAUSE_BYTES = 4 * 1_048_576;

/** One connection of a client that speaks HTTP/2 (RFC 9113), which bears many requests at a time. */
export class Http2Session implements StreamLink {
  readonly #options: SessionOptions;
  readonly #reader = new FrameReader();
  readonly #headers = new HeaderDecoder(MAX_HEADER_BYTES);
  readonly #streams = new Map<number, Http2Stream>();
  readonly #outbox: Outbox;
  #preface: Buffer | null = Buffer.alloc(0);
  #hasSettings = false;
  #lastStream = 0;
  /** Headers of which more is to come. */
  #block: { readonly stream: number; readonly flags: number; readonly pieces: Buffer[] } | null = null;
  /** What was received since the client heard that it may send more. */
  #received = 0;
  #initialWindow = INITIAL_WINDOW;
  #idleFrames = 0;
  #idleSince = 0;
  #dataFramesAtPing = 0;
  #isClosing = false;
  #isOver = false;
  readonly #cancelHandshake: Cancel;
  #wasHeard = false;
  /** Stops the wait for the end of a silence. */
  #cancelSilence: Cancel;

  constructor(options: SessionOptions) {
    const { socket, clock, maxStreams } = options;
    this.#options = options;
    this.#outbox = new Outbox(socket, clock, () => this.#onRoom());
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
    this.#sayGoodbye('none', '');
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

  #onClose(offence: Http2Error | null): void {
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
    this.#options.onEnd(offence);
  }

  /** Time has passed. Whoever vanished without a word gives back its place and its watches. */
  #onSilence(): void {
    const { socket, clock } = this.#options;
    // Who leaves too much unread is not heard.
    if (this.#wasHeard || socket.isPaused()) {
      this.#wasHeard = false;
      this.#cancelSilence = clock.schedule(SILENCE_MS, () => this.#onSilence());
      return;
    }
    this.#outbox.send(FRAME.ping, 0, 0, Buffer.alloc(8));
    this.#cancelSilence = clock.schedule(ANSWER_MS, () => {
      if (this.#wasHeard) this.#onSilence();
      else socket.destroy();
    });
  }

  #onBytes(piece: Buffer): void {
    if (this.#isOver) return;
    this.#wasHeard = true;
    try {
      const rest = this.#preface === null ? piece : this.#takePreface(this.#preface, piece);
      if (rest !== null)
        for (const frame of this.#reader.read(rest)) {
          this.#onFrame(frame);
          if (this.#isOver) return;
        }
    } catch (error) {
      if (!(error instanceof Http2Error)) throw error;
      this.#sayGoodbye(error.code, error.message);
      this.#onClose(error);
      const { socket, clock } = this.#options;
      socket.end();
      socket.once(
        'close',
        clock.schedule(GOODBYE_MS, () => socket.destroy()),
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

  #sayGoodbye(code: Http2Code, message: string): void {
    const payload = Buffer.concat([numbers(this.#lastStream, HTTP2_CODES[code]), Buffer.from(message)]);
    this.#outbox.send(FRAME.goAway, 0, 0, payload);
    this.#outbox.flush();
  }

  #onRoom(): void {
    const { socket, onRoom } = this.#options;
    if (socket.isPaused() && this.#outbox.unreadBytes <= PAUSE_BYTES) socket.resume();
    this.#askForMore();
    onRoom();
  }

  #askForMore(): void {
    if (this.#received <= CONNECTION_WINDOW / 2 || this.#outbox.unsentBytes > PAUSE_BYTES) return;
    this.#outbox.send(FRAME.windowUpdate, 0, 0, numbers(this.#received));
    this.#received = 0;
  }

  #onFrame(frame: Frame): void {
    const { type, stream } = frame;
    if (!this.#hasSettings && type !== FRAME.settings)
      throw new Http2Error('protocol', 'the first frame is not SETTINGS');
    if (this.#block !== null && (type !== FRAME.continuation || stream !== this.#block.stream))
      throw new Http2Error('protocol', 'headers are interrupted by another frame');
    switch (type) {
      case FRAME.data:
        return this.#onData(frame);
      case FRAME.headers:
        return this.#onHeaders(frame);
      case FRAME.continuation:
        return this.#onContinuation(frame);
      case FRAME.windowUpdate:
        return this.#onWindow(frame);
      case FRAME.settings:
        return this.#onSettings(frame);
      case FRAME.ping:
        return this.#onPing(frame);
      case FRAME.reset:
        return this.#onReset(frame);
      case FRAME.priority:
        expectBytes(frame, 5);
        return this.#countIdle();
      case FRAME.pushPromise:
        throw new Http2Error('protocol', 'a client cannot push');
      case FRAME.goAway:
        return this.close();
      default:
        this.#countIdle();
    }
  }

  #onData(frame: Frame): void {
    const { length } = frame.payload;
    const stream = this.#knownStream(frame.stream);
    this.#received += length;
    if (this.#received > CONNECTION_WINDOW) throw new Http2Error('flowControl', 'data beyond the window');
    this.#askForMore();
    const isLast = (frame.flags & FLAG.endStream) !== 0;
    if (length === 0 && !isLast) this.#countIdle();
    // It may have been sent before the client heard that nobody listens.
    if (stream === undefined) return;
    if (stream.isHalfClosed) return this.reset(stream, 'streamClosed');
    const data = withoutPadding(frame);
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

  #onHeaders(frame: Frame): void {
    let block = withoutPadding(frame);
    if ((frame.flags & FLAG.priority) !== 0) {
      if (block.length < 5) throw new Http2Error('frameSize', 'headers that are too short');
      block = block.subarray(5);
    }
    if (frame.stream === 0) throw new Http2Error('protocol', 'headers of no stream');
    if ((frame.flags & FLAG.endHeaders) !== 0)
      return this.#onRequestHeaders(frame.stream, frame.flags, block);
    this.#block = { stream: frame.stream, flags: frame.flags, pieces: [Buffer.from(block)] };
  }

  #onContinuation({ flags, payload }: Frame): void {
    const block = this.#block;
    if (block === null) throw new Http2Error('protocol', 'a continuation of nothing');
    block.pieces.push(Buffer.from(payload));
    const bytes = block.pieces.reduce((sum, { length }) => sum + length, 0);
    if (block.pieces.length > MAX_HEADER_FRAMES || bytes > 2 * MAX_HEADER_BYTES)
      throw new Http2Error('calm', `headers of more than ${MAX_HEADER_BYTES} bytes`);
    if ((flags & FLAG.endHeaders) === 0) return;
    this.#block = null;
    this.#onRequestHeaders(block.stream, block.flags, Buffer.concat(block.pieces));
  }

  #onRequestHeaders(id: number, flags: number, block: Buffer): void {
    // They change what later ones mean, so all of them must be read.
    const headers = this.#headers.decode(block);
    const isLast = (flags & FLAG.endStream) !== 0;
    if (id <= this.#lastStream) {
      const known = this.#knownStream(id);
      if (known === undefined) return;
      if (!isLast || known.isHalfClosed) return this.reset(known, 'protocol');
      return this.#onEndOf(known);
    }
    if (id % 2 === 0) throw new Http2Error('protocol', `a client cannot open stream ${id}`);
    this.#lastStream = id;
    if (this.#isClosing || this.#streams.size >= this.#options.maxStreams)
      return this.#sendReset(id, 'refused');
    const stream = new Http2Stream(id, this, this.#initialWindow);
    this.#streams.set(id, stream);
    if (headers === null) return this.reset(stream, 'calm');
    stream.isHalfClosed = isLast;
    stream.listener = this.#options.onRequest(stream, headers);
    if (isLast) this.#onEndOf(stream);
  }

  #onWindow(frame: Frame): void {
    expectBytes(frame, 4);
    const more = frame.payload.readUInt32BE(0) & MAX_WINDOW;
    if (frame.stream === 0) {
      if (more === 0 || this.#outbox.window + more > MAX_WINDOW)
        throw new Http2Error('flowControl', `a window that grows by ${more}`);
      return this.#outbox.widen(more);
    }
    const stream = this.#knownStream(frame.stream);
    if (stream === undefined) return;
    if (more === 0 || stream.window + more > MAX_WINDOW) return this.reset(stream, 'flowControl');
    stream.window += more;
    this.pump(stream);
  }

  #onSettings(frame: Frame): void {
    const { flags, payload, stream } = frame;
    if (stream !== 0) throw new Http2Error('protocol', 'settings of a stream');
    if ((flags & FLAG.ack) !== 0) return expectBytes(frame, 0);
    if (payload.length % 6 > 0) throw new Http2Error('frameSize', 'settings of a wrong length');
    if (this.#hasSettings) this.#countIdle();
    this.#hasSettings = true;
    this.#cancelHandshake();
    for (let at = 0; at < payload.length; at += 6)
      this.#set(payload.readUInt16BE(at), payload.readUInt32BE(at + 2));
    this.#outbox.send(FRAME.settings, FLAG.ack, 0, Buffer.alloc(0));
  }

  #set(setting: number, value: number): void {
    if (setting === SETTING.enablePush && value > 1) throw new Http2Error('protocol', 'a wrong ENABLE_PUSH');
    if (setting === SETTING.maxFrame && (value < MAX_FRAME_BYTES || value > 0xff_ffff))
      throw new Http2Error('protocol', `frames of ${value} bytes`);
    if (setting !== SETTING.initialWindow) return;
    if (value > MAX_WINDOW) throw new Http2Error('flowControl', `a window of ${value} bytes`);
    const more = value - this.#initialWindow;
    this.#initialWindow = value;
    for (const stream of [...this.#streams.values()]) {
      stream.window += more;
      if (more > 0) this.pump(stream);
    }
  }

  #onPing(frame: Frame): void {
    expectBytes(frame, 8);
    if (frame.stream !== 0) throw new Http2Error('protocol', 'a ping of a stream');
    if ((frame.flags & FLAG.ack) !== 0) return;
    // Clients of gRPC measure the line with a ping after each answer.
    if (this.#outbox.dataFrames === this.#dataFramesAtPing) this.#countIdle();
    this.#dataFramesAtPing = this.#outbox.dataFrames;
    this.#outbox.send(FRAME.ping, FLAG.ack, 0, frame.payload);
  }

  #onReset(frame: Frame): void {
    expectBytes(frame, 4);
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
  #countIdle(): void {
    const now = this.#options.clock.monotonicNow();
    if (now - this.#idleSince > 1_000) {
      this.#idleSince = now;
      this.#idleFrames = 0;
    }
    if (++this.#idleFrames > MAX_IDLE_FRAMES)
      throw new Http2Error('calm', `more than ${MAX_IDLE_FRAMES} frames in a second that ask for nothing`);
  }
}

function expectBytes({ payload, type }: Frame, bytes: number): void {
  if (payload.length !== bytes)
    throw new Http2Error('frameSize', `a frame of type ${type} has ${bytes} bytes, not ${payload.length}`);
}

function withoutPadding({ flags, payload }: Frame): Buffer {
  if ((flags & FLAG.padded) === 0) return payload;
  const padding = payload[0];
  if (padding === undefined || padding >= payload.length)
    throw new Http2Error('protocol', 'more padding than there is');
  return payload.subarray(1, payload.length - padding);
}
