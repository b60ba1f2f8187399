import { once } from 'node:events';
import {
  connect,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type IncomingHttpHeaders,
} from 'node:http2';
import { Readable } from 'node:stream';

/** Each message is preceded by a compression flag and its length. */
const PREFIX_BYTES = 5;

export interface GrpcOptions {
  /** The flow-control window of the connection and of each call. Default: the 64 KiB of HTTP/2. */
  readonly windowBytes?: number;
  /** A call fails after this long without activity. By default it never does. */
  readonly idleMs?: number;
}

/** A gRPC client whose messages are raw bytes, built on Node's HTTP/2. It connects on demand. */
export class GrpcClient {
  /** etcd's token, which is sent with every call. */
  token: string | undefined;
  readonly #endpoint: string;
  readonly #options: GrpcOptions;
  #session: ClientHttp2Session | undefined;
  #isClosed = false;

  constructor(endpoint: string, options: GrpcOptions = {}) {
    this.#endpoint = endpoint;
    this.#options = options;
  }

  /** Sends one message, which consists of `fields`, and returns the last response. */
  async call(method: string, ...fields: Uint8Array[]): Promise<Buffer> {
    const stream = this.stream(method);
    let last: Buffer = Buffer.alloc(0);
    stream.on('data', (response: Buffer) => (last = response)).end(...fields);
    await once(stream, 'end');
    return last;
  }

  /** `method` is a full name, such as `etcdserverpb.Watch/Watch`. */
  stream(method: string): GrpcStream {
    const stream = this.#connected().request({
      ':method': 'POST',
      ':path': `/${method}`,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...(this.token !== undefined && { token: this.token }),
    });
    const { idleMs } = this.#options;
    if (idleMs !== undefined)
      stream.setTimeout(idleMs, () => stream.destroy(new Error(`${method}: timed out`)));
    return new GrpcStream(method, stream);
  }

  close(): void {
    this.#isClosed = true;
    this.#session?.destroy();
  }

  #connected(): ClientHttp2Session {
    if (this.#isClosed) throw new Error('the client is closed');
    if (this.#session?.closed === false && !this.#session.destroyed) return this.#session;
    const { windowBytes } = this.#options;
    const options =
      windowBytes === undefined
        ? {}
        : { maxSessionMemory: 1024, settings: { initialWindowSize: windowBytes } };
    const session = connect(`http://${this.#endpoint}`, options, () => {
      if (windowBytes !== undefined && !session.destroyed) session.setLocalWindowSize(windowBytes);
    });
    // A session error can be ignored here, because the session's open calls report it.
    return (this.#session = session.on('error', () => undefined));
  }
}

/**
 * One call, as a stream of its responses. If the call's gRPC status is not OK, the stream fails with an error whose
 * `code` is that status.
 */
class GrpcStream extends Readable {
  readonly #stream: ClientHttp2Stream;
  /**
   * The pieces of the next message that have arrived, their total length, and the length that is needed before the
   * message can be complete.
   */
  #pieces: Buffer[] = [];
  #length = 0;
  #needed = PREFIX_BYTES;

  constructor(method: string, stream: ClientHttp2Stream) {
    super({ objectMode: true });
    this.#stream = stream;
    let last: IncomingHttpHeaders = {};
    const finish = (): void => {
      stream.off('end', finish).off('close', finish);
      const code = Number(last['grpc-status']);
      if (code === 0) return void this.push(null);
      const reason = decodeURIComponent(String(last['grpc-message'] ?? 'the stream was closed'));
      this.destroy(Object.assign(new Error(`${method}: ${reason}`), { code }));
    };
    // Closing the client fails its open calls, which nobody may be reading.
    this.on('error', () => undefined);
    stream
      .on('response', (headers) => (last = headers))
      .on('trailers', (headers: IncomingHttpHeaders) => (last = headers))
      .on('error', (error: Error) => this.destroy(error))
      .on('data', (piece: Buffer) => this.#split(piece))
      .on('end', finish)
      .on('close', finish);
  }

  /** Sends a message that consists of `fields`. */
  send(...fields: Uint8Array[]): void {
    this.#stream.write(framed(...fields));
  }

  /** Sends the last message. */
  end(...fields: Uint8Array[]): void {
    this.#stream.end(framed(...fields));
  }

  override _read(): void {
    this.#stream.resume();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    if (!this.#stream.readableEnded) this.#stream.destroy();
    done(error);
  }

  #split(piece: Buffer): void {
    this.#pieces.push(piece);
    if ((this.#length += piece.length) < this.#needed) return;
    let bytes = Buffer.concat(this.#pieces);
    const endOfFirst = (): number => PREFIX_BYTES + (bytes.length < PREFIX_BYTES ? 0 : bytes.readUInt32BE(1));
    while ((this.#needed = endOfFirst()) <= bytes.length) {
      if (!this.push(bytes.subarray(PREFIX_BYTES, this.#needed))) this.#stream.pause();
      bytes = bytes.subarray(this.#needed);
    }
    // Copy the bytes. A view would keep the earlier messages alive, and the leak test measures this process too.
    this.#pieces = [Buffer.alloc(bytes.length, bytes)];
    this.#length = bytes.length;
  }
}

/** A message that consists of `fields`, after gRPC's prefix. */
export function framed(...fields: Uint8Array[]): Buffer {
  const message = Buffer.concat([Buffer.alloc(PREFIX_BYTES), ...fields]);
  message.writeUInt32BE(message.length - PREFIX_BYTES, 1);
  return message;
}
