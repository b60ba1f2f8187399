import { gunzipSync } from 'node:zlib';

import { owned } from '@seaworthy/core/internal';

import type { RequestMemory, MemoryReservation } from '../../admission/request-memory.ts';
import { GrpcError } from './status.ts';

/** Maximum size of a message, without its length prefix. */
export const MAX_MESSAGE_BYTES = 2_097_152;
/**
 * A message up to this size skips memory accounting. It is smaller than the state of its call, and the limit on the
 * number of calls bounds both.
 */
export const UNCOUNTED_BYTES = 1_024;
const PREFIX_BYTES = 5;
/** The fixed cost of decompressing a message, expressed in bytes for the throttle. */
const UNZIP_COST_BYTES = 4_096;
const NOTHING = Buffer.alloc(0);

/**
 * Reassembles the length-prefixed messages of one call. Reserves request memory before it allocates a buffer.
 */
export class MessageReader {
  readonly #memory: RequestMemory;
  readonly #encoding: string;
  readonly #onMessage: (message: Buffer) => void;
  readonly #onError: (error: GrpcError) => void;
  /** The bytes received so far of an incomplete length prefix. */
  #prefix: Buffer = NOTHING;
  /**
   * The incomplete message, with its prefix. Chunks are copied into it, because a million tiny chunks would take far
   * more memory as views.
   */
  #arriving: Buffer | null = null;
  #filled = 0;
  #isClosed = false;
  #reservation: MemoryReservation | null = null;
  /**
   * The tail of the decompression queue. Compressed messages wait for the throttle, and later messages must
   * not overtake them.
   */
  #unzipping: Promise<void> | null = null;

  /** `encoding`: the value of `grpc-encoding`. */
  constructor(
    memory: RequestMemory,
    encoding: string,
    onMessage: (message: Buffer) => void,
    onError: (error: GrpcError) => void,
  ) {
    this.#memory = memory;
    this.#encoding = encoding;
    this.#onMessage = onMessage;
    this.#onError = onError;
  }

  /** Whether part of a message is missing. */
  get isIncomplete(): boolean {
    return this.#prefix.length > 0 || this.#arriving !== null;
  }

  /** Resolves when all messages read so far are delivered. Null if they are delivered already. */
  get pending(): Promise<void> | null {
    return this.#unzipping;
  }

  add(piece: Buffer): void {
    const bytes = this.#prefix.length === 0 ? piece : Buffer.concat([this.#prefix, piece]);
    this.#prefix = NOTHING;
    for (let at = 0; at < bytes.length && !this.#isClosed;)
      at += this.#arriving === null ? this.#begin(bytes, at) : this.#fill(this.#arriving, bytes, at);
  }

  close(): void {
    this.#isClosed = true;
    this.#release();
  }

  /** Reads the message that begins at `at`. Returns the number of bytes consumed. */
  #begin(bytes: Buffer, at: number): number {
    const available = bytes.length - at;
    if (available < PREFIX_BYTES) {
      this.#prefix = owned(bytes.subarray(at));
      return available;
    }
    const length = bytes.readUInt32BE(at + 1);
    const whole = PREFIX_BYTES + length;
    if (length > MAX_MESSAGE_BYTES) this.#fail(tooLong(length));
    else if (whole > available) this.#expect(whole);
    else {
      this.#take(bytes[at] as number, bytes.subarray(at + PREFIX_BYTES, at + whole));
      return whole;
    }
    return 0;
  }

  #expect(bytes: number): void {
    if (bytes > UNCOUNTED_BYTES) {
      const onRevoked = (): void =>
        this.#fail(
          new GrpcError(
            'resourceExhausted',
            'the message arrived too slowly while other requests waited for memory',
          ),
        );
      this.#reservation = this.#memory.receive(bytes, onRevoked);
      if (this.#reservation === null) return this.#fail(noMemory());
    }
    this.#arriving = Buffer.allocUnsafeSlow(bytes);
    this.#filled = 0;
  }

  /** Copies bytes into the incomplete message. Returns the number of bytes consumed. */
  #fill(framed: Buffer, bytes: Buffer, at: number): number {
    const copied = bytes.copy(framed, this.#filled, at);
    this.#filled += copied;
    if (this.#filled === framed.length) {
      this.#release();
      this.#take(framed[0] as number, framed.subarray(PREFIX_BYTES));
    }
    return copied;
  }

  #release(): void {
    this.#reservation?.free();
    this.#reservation = null;
    this.#arriving = null;
  }

  #fail(error: GrpcError): void {
    this.close();
    this.#onError(error);
  }

  #take(flag: number, message: Buffer): void {
    if (flag === 0 && this.#unzipping === null) return this.#onMessage(message);
    const refusal = flag === 0 ? null : whyNotUnzipped(flag, this.#encoding);
    if (refusal === null) this.#inOrder(message, flag === 1);
    else this.#fail(refusal);
  }

  #inOrder(view: Buffer, isZipped: boolean): void {
    // A client can send messages faster than they are decompressed, so even an empty message is charged some memory.
    const bytes = UNCOUNTED_BYTES + view.length;
    if (!this.#memory.hold(bytes)) return this.#fail(noMemory());
    const message = owned(view);
    const done = (this.#unzipping ?? Promise.resolve())
      .then(() => (isZipped ? this.#unzip(message) : this.#onMessage(message)))
      .finally(() => {
        this.#memory.release(bytes);
        if (this.#unzipping === done) this.#unzipping = null;
      });
    this.#unzipping = done;
  }

  /**
   * Decompresses a message when the throttle allows it, and delivers the message at once. The node thus holds at most
   * one decompressed message that is not yet accounted for. The throttle is charged the size stated in the gzip trailer
   * (RFC 1952, section 2.3.1). If the message turns out to be larger, a second attempt is charged the maximum size.
   */
  async #unzip(zipped: Buffer): Promise<void> {
    const stated = zipped.length < 4 ? 0 : zipped.readUInt32LE(zipped.length - 4);
    for (const most of new Set([Math.min(stated + 1, MAX_MESSAGE_BYTES), MAX_MESSAGE_BYTES])) {
      if (!this.#isClosed) await this.#memory.throttle(UNZIP_COST_BYTES + zipped.length + most);
      if (this.#isClosed) return;
      const message = unzipped(zipped, most);
      if (message instanceof GrpcError) return this.#fail(message);
      if (message !== null) return this.#onMessage(message);
    }
    this.#fail(tooLong(MAX_MESSAGE_BYTES + 1));
  }
}

/**
 * Returns the message if `piece` is exactly one uncompressed message, and null otherwise. This fast path lets most
 * calls do without a reader.
 */
export function wholeMessageIn(piece: Buffer): Buffer | null {
  const length = piece.length - PREFIX_BYTES;
  const isWhole =
    length >= 0 && length <= MAX_MESSAGE_BYTES && piece[0] === 0 && piece.readUInt32BE(1) === length;
  return isWhole ? piece.subarray(PREFIX_BYTES) : null;
}

export function noMemory(): GrpcError {
  return new GrpcError('resourceExhausted', 'etcdserver: too many requests');
}

function whyNotUnzipped(flag: number, encoding: string): GrpcError | null {
  if (flag !== 1) return new GrpcError('internal', `grpc: received unexpected payload format ${flag}`);
  if (encoding === 'gzip') return null;
  if (encoding === 'identity' || encoding === '')
    return new GrpcError('internal', 'grpc: compressed flag set with identity or empty encoding');
  return new GrpcError('unimplemented', `grpc: the encoding ${encoding} is not supported; use gzip`);
}

function tooLong(length: number): GrpcError {
  return new GrpcError(
    'resourceExhausted',
    `grpc: received message larger than max (${length} vs. ${MAX_MESSAGE_BYTES})`,
  );
}

/** Returns null if the output exceeds `most` bytes. */
function unzipped(zipped: Buffer, most: number): Buffer | GrpcError | null {
  try {
    // The result is a view of one of zlib's output chunks, so a chunk must not be much larger than the size that is
    // accounted for.
    const chunkSize = Math.min(Math.max(most, 64), 65_536);
    return gunzipSync(zipped, { maxOutputLength: most, chunkSize });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') return null;
    return new GrpcError('internal', 'grpc: the message is not valid gzip');
  }
}
