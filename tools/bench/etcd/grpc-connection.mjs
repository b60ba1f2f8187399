import { connect } from 'node:net';

/**
 * A minimal client for gRPC calls over one HTTP/2 connection (RFC 9113). It writes and reads the frames itself, because
 * `node:http2` may cost more per call than the servers under test, and would become the bottleneck.
 *
 * Request headers are sent as literals, without the dynamic table. Response headers are not read, because a failed
 * unary call can be recognized by its lack of data (gRPC over HTTP/2, "Trailers-Only").
 */
export const FRAME = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, goAway: 7, windowUpdate: 8 };
export const FLAG = { endStream: 1, acknowledgement: 1, endHeaders: 4 };
const SETTING = { maxConcurrentStreams: 3, initialWindow: 4 };
const HEADER_BYTES = 9;
const MESSAGE_PREFIX_BYTES = 5;
const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
/** The largest frame size that every peer must accept. */
const MAX_FRAME_BYTES = 16_384;
const MAX_WINDOW = 2 ** 31 - 1;
const DEFAULT_WINDOW = 65_535;
/** A window update is sent to the server after this many bytes have been received. */
const CREDIT_BYTES = 1 << 24;

export class GrpcConnection {
  #socket;
  #headers = new Map();
  #authority;
  /**
   * The calls that wait for the end of the event loop's turn, for space in the flow-control window, or for a free
   * stream.
   */
  #waiting = [];
  #flushDue = false;
  #calls = new Map();
  #nextStream = 1;
  #window = DEFAULT_WINDOW;
  #maxStreams = Infinity;
  /** The initial send window of a new stream. */
  #streamWindow = DEFAULT_WINDOW;
  #partial = null;
  #uncredited = 0;
  #failure = null;
  #onReady = () => undefined;

  /** Resolves when the server has announced how many concurrent streams it accepts. */
  static open(host, port) {
    return new Promise((resolve, reject) => {
      const socket = connect({ host, port, noDelay: true });
      socket.once('error', reject);
      socket.once('connect', () => {
        const connection = new GrpcConnection(socket, `${host}:${port}`);
        connection.#onReady = () => {
          socket.off('error', reject);
          resolve(connection);
        };
      });
    });
  }

  constructor(socket, authority) {
    this.#socket = socket;
    this.#authority = authority;
    socket.on('data', (chunk) => this.#onData(chunk));
    socket.on('error', (error) => this.#fail(error));
    socket.on('close', () => this.#fail(new Error('the connection was closed')));
    socket.write(openingFrames());
  }

  /** @param done called once, either with null and the response message, or with an error. */
  call(path, message, done) {
    if (this.#failure !== null) return void process.nextTick(done, this.#failure);
    if (HEADER_BYTES + MESSAGE_PREFIX_BYTES + message.length > DEFAULT_WINDOW)
      throw new RangeError('a message must fit into the first window of a stream');
    this.#waiting.push({ path, message, done });
    this.#flushSoon();
  }

  /**
   * Begins a bidirectional streaming call. `onMessage` is called with null and the message for each message that
   * arrives, and finally with the error that ended the call. Returns a function that sends a message.
   */
  stream(path, onMessage) {
    const id = this.#nextStream;
    this.#nextStream += 2;
    const stream = { onMessage, partial: Buffer.alloc(0), window: this.#streamWindow, unsent: [] };
    this.#calls.set(id, stream);
    const headers = this.#headersOf(path);
    this.#socket.write(
      Buffer.concat([frameHeader(headers.length, FRAME.headers, FLAG.endHeaders, id), headers]),
    );
    return (message) => {
      const prefix = Buffer.alloc(MESSAGE_PREFIX_BYTES);
      prefix.writeUInt32BE(message.length, 1);
      stream.unsent.push(prefix, message);
      if (stream.unsent.length > 2) return;
      setImmediate(() => this.#flushStream(id, stream));
    };
  }

  /** Sends all messages of this turn of the event loop in one frame, if the flow-control windows allow it. */
  #flushStream(id, stream) {
    const bytes = Buffer.concat(stream.unsent);
    if (this.#failure !== null || bytes.length === 0) return;
    const length = Math.min(bytes.length, stream.window, this.#window, MAX_FRAME_BYTES);
    stream.unsent = length === bytes.length ? [] : [bytes.subarray(length)];
    if (length === 0) return;
    stream.window -= length;
    this.#window -= length;
    this.#socket.write(frame(FRAME.data, 0, id, bytes.subarray(0, length)));
    if (stream.unsent.length > 0) setImmediate(() => this.#flushStream(id, stream));
  }

  #onStreamData(stream, payload) {
    let bytes = stream.partial.length === 0 ? payload : Buffer.concat([stream.partial, payload]);
    while (bytes.length >= MESSAGE_PREFIX_BYTES) {
      const end = MESSAGE_PREFIX_BYTES + bytes.readUInt32BE(1);
      if (bytes.length < end) break;
      stream.onMessage(null, bytes.subarray(MESSAGE_PREFIX_BYTES, end));
      bytes = bytes.subarray(end);
    }
    stream.partial = bytes;
  }

  close() {
    this.#failure ??= new Error('the connection was closed');
    this.#socket.destroy();
  }

  #flushSoon() {
    if (this.#flushDue) return;
    this.#flushDue = true;
    setImmediate(() => {
      this.#flushDue = false;
      this.#flush();
    });
  }

  /** Sends, in one write, all waiting calls that the flow-control windows allow. */
  #flush() {
    if (this.#failure !== null) return;
    const pieces = [];
    let count = 0;
    for (const { path, message, done } of this.#waiting) {
      const length = MESSAGE_PREFIX_BYTES + message.length;
      if (length > this.#window || this.#calls.size >= this.#maxStreams) break;
      const stream = this.#nextStream;
      this.#nextStream += 2;
      this.#window -= length;
      this.#calls.set(stream, { done, data: null });
      const headers = this.#headersOf(path);
      pieces.push(
        frameHeader(headers.length, FRAME.headers, FLAG.endHeaders, stream),
        headers,
        ...dataFrames(message, stream),
      );
      count++;
    }
    if (count === 0) return;
    this.#waiting = this.#waiting.slice(count);
    this.#socket.write(Buffer.concat(pieces));
  }

  #headersOf(path) {
    let block = this.#headers.get(path);
    if (block === undefined) {
      block = headerBlock(path, this.#authority);
      this.#headers.set(path, block);
    }
    return block;
  }

  #onData(chunk) {
    let bytes = this.#partial === null ? chunk : Buffer.concat([this.#partial, chunk]);
    this.#partial = null;
    while (bytes.length >= HEADER_BYTES) {
      const end = HEADER_BYTES + bytes.readUIntBE(0, 3);
      if (bytes.length < end) break;
      this.#onFrame(bytes[3], bytes[4], bytes.readUInt32BE(5), bytes.subarray(HEADER_BYTES, end));
      bytes = bytes.subarray(end);
    }
    if (bytes.length > 0) this.#partial = bytes;
  }

  #onFrame(type, flags, stream, payload) {
    switch (type) {
      case FRAME.data: {
        const call = this.#calls.get(stream);
        if (call?.onMessage !== undefined) this.#onStreamData(call, payload);
        else if (call !== undefined)
          call.data = call.data === null ? payload : Buffer.concat([call.data, payload]);
        this.#credit(payload.length);
        break;
      }
      case FRAME.headers:
        if ((flags & FLAG.endStream) !== 0) this.#end(stream, null);
        break;
      case FRAME.reset:
        this.#end(stream, new Error(`the stream was reset (${payload.readUInt32BE(0)})`));
        break;
      case FRAME.settings:
        if ((flags & FLAG.acknowledgement) === 0) this.#onSettings(payload);
        break;
      case FRAME.ping:
        if ((flags & FLAG.acknowledgement) === 0)
          this.#socket.write(frame(FRAME.ping, FLAG.acknowledgement, 0, payload));
        break;
      case FRAME.goAway:
        this.#fail(new Error(`the server ended the connection (${payload.readUInt32BE(4)})`));
        break;
      case FRAME.windowUpdate:
        this.#onWindow(stream, payload.readUInt32BE(0));
        this.#flushSoon();
        break;
    }
  }

  #onWindow(stream, bytes) {
    const call = this.#calls.get(stream);
    if (stream === 0) this.#window += bytes;
    else if (call?.unsent !== undefined) call.window += bytes;
    for (const [id, each] of this.#calls) if (each.unsent?.length > 0) this.#flushStream(id, each);
  }

  #end(stream, error) {
    const call = this.#calls.get(stream);
    if (call === undefined) return;
    this.#calls.delete(stream);
    if (call.onMessage !== undefined)
      return call.onMessage(error ?? new Error('the server ended the stream'));
    if (this.#waiting.length > 0) this.#flushSoon();
    if (error !== null) call.done(error);
    else if (call.data === null) call.done(new Error('the call failed'));
    else call.done(null, call.data.subarray(MESSAGE_PREFIX_BYTES));
  }

  #onSettings(payload) {
    for (let at = 0; at < payload.length; at += 6) {
      const setting = payload.readUInt16BE(at);
      if (setting === SETTING.maxConcurrentStreams) this.#maxStreams = payload.readUInt32BE(at + 2);
      if (setting === SETTING.initialWindow) this.#streamWindow = payload.readUInt32BE(at + 2);
    }
    this.#socket.write(frame(FRAME.settings, FLAG.acknowledgement, 0, Buffer.alloc(0)));
    this.#onReady();
  }

  #credit(bytes) {
    this.#uncredited += bytes;
    if (this.#uncredited < CREDIT_BYTES) return;
    this.#socket.write(frame(FRAME.windowUpdate, 0, 0, uint32(this.#uncredited)));
    this.#uncredited = 0;
  }

  #fail(error) {
    this.#failure ??= error;
    this.#socket.destroy();
    const open = [...this.#calls.values(), ...this.#waiting];
    this.#calls.clear();
    this.#waiting = [];
    for (const { done, onMessage } of open) (done ?? onMessage)(this.#failure);
  }
}

/** The frames with which a client opens a connection. They announce the largest possible flow-control windows. */
export function openingFrames() {
  const settings = Buffer.alloc(6);
  settings.writeUInt16BE(SETTING.initialWindow, 0);
  settings.writeUInt32BE(MAX_WINDOW, 2);
  return Buffer.concat([
    Buffer.from(PREFACE),
    frame(FRAME.settings, 0, 0, settings),
    frame(FRAME.windowUpdate, 0, 0, uint32(MAX_WINDOW - DEFAULT_WINDOW)),
  ]);
}

export function uint32(value) {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

export function frameHeader(length, type, flags, stream, extra = 0) {
  const header = Buffer.allocUnsafe(HEADER_BYTES + extra);
  header.writeUIntBE(length, 0, 3);
  header[3] = type;
  header[4] = flags;
  header.writeUInt32BE(stream, 5);
  return header;
}

export function frame(type, flags, stream, payload) {
  return Buffer.concat([frameHeader(payload.length, type, flags, stream), payload]);
}

/**
 * Encodes a message in as few frames as possible, after gRPC's prefix, which holds the flag "not compressed" and the
 * length.
 */
function dataFrames(message, stream) {
  const first = Math.min(message.length, MAX_FRAME_BYTES - MESSAGE_PREFIX_BYTES);
  const flags = (end) => (end === message.length ? FLAG.endStream : 0);
  const header = frameHeader(
    MESSAGE_PREFIX_BYTES + first,
    FRAME.data,
    flags(first),
    stream,
    MESSAGE_PREFIX_BYTES,
  );
  header[HEADER_BYTES] = 0;
  header.writeUInt32BE(message.length, HEADER_BYTES + 1);
  const pieces = [header, message.subarray(0, first)];
  for (let at = first; at < message.length;) {
    const end = Math.min(message.length, at + MAX_FRAME_BYTES);
    pieces.push(frameHeader(end - at, FRAME.data, flags(end), stream), message.subarray(at, end));
    at = end;
  }
  return pieces;
}

/**
 * Encodes request headers (RFC 7541). A name is given by its index in the static table if it has one. Values are sent
 * uncompressed, and nothing is added to the dynamic table.
 */
export function headerBlock(path, authority) {
  const literal = (text) => Buffer.concat([Buffer.from([text.length]), Buffer.from(text)]);
  return Buffer.concat([
    Buffer.from([0x80 | 3, 0x80 | 6]), // :method POST, :scheme http
    Buffer.from([4]),
    literal(path),
    Buffer.from([1]),
    literal(authority),
    Buffer.from([0x0f, 31 - 15]),
    literal('application/grpc'),
    Buffer.from([0]),
    literal('te'),
    literal('trailers'),
  ]);
}
