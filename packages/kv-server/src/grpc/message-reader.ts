import { gunzip } from 'node:zlib';

import type { RequestMemory, Room } from '../service/request-memory.ts';
import { GrpcError } from './status.ts';

/** What a message may have, its length before it not counted. */
export const MAX_MESSAGE_BYTES = 2_097_152;
const PREFIX_BYTES = 5;
/** What comes in pieces and is shorter is not worth counting. */
const UNCOUNTED_BYTES = 16_384;

/** Puts together the messages of one call. */
export class MessageReader {
  readonly #memory: RequestMemory;
  readonly #isGzip: boolean;
  readonly #onMessage: (message: Buffer) => void;
  readonly #onError: (error: GrpcError) => void;
  #pieces: Buffer[] = [];
  #bytes = 0;
  #isClosed = false;
  /** How many bytes the message has that is under way, with its length before it; 0 before that is known. */
  #wanted = 0;
  #room: Room | null = null;
  /** Compressed messages take a while, and all must keep their order. */
  #unzipping: Promise<void> | null = null;

  constructor(
    memory: RequestMemory,
    isGzip: boolean,
    onMessage: (message: Buffer) => void,
    onError: (error: GrpcError) => void,
  ) {
    this.#memory = memory;
    this.#isGzip = isGzip;
    this.#onMessage = onMessage;
    this.#onError = onError;
  }

  /** Whether part of a message is missing. */
  get isWithin(): boolean {
    return this.#bytes > 0;
  }

  /** Resolves when all that was read has been handed on; null if it was already. */
  get pending(): Promise<void> | null {
    return this.#unzipping;
  }

  add(piece: Buffer): void {
    if (this.#bytes === 0 && piece.length >= PREFIX_BYTES) {
      const length = piece.readUInt32BE(1);
      // Nearly all messages come whole, and alone.
      if (length === piece.length - PREFIX_BYTES) return this.#take(piece);
    }
    this.#pieces.push(piece);
    this.#bytes += piece.length;
    if (this.#wanted > 0 && this.#bytes < this.#wanted) return;
    this.#cut();
  }

  close(): void {
    this.#isClosed = true;
    this.#room?.free();
    this.#room = null;
    this.#pieces = [];
  }

  #cut(): void {
    let bytes = this.#pieces.length === 1 ? (this.#pieces[0] as Buffer) : Buffer.concat(this.#pieces);
    this.#wanted = 0;
    while (bytes.length >= PREFIX_BYTES) {
      const length = bytes.readUInt32BE(1);
      if (length > MAX_MESSAGE_BYTES) return this.#fail(tooLong(length));
      this.#wanted = PREFIX_BYTES + length;
      if (bytes.length < this.#wanted) break;
      const message = bytes.subarray(0, this.#wanted);
      bytes = bytes.subarray(this.#wanted);
      this.#wanted = 0;
      this.#room?.free();
      this.#room = null;
      this.#take(message);
      // Nobody would give back the room of the next one.
      if (this.#isClosed) return;
    }
    this.#pieces = bytes.length === 0 ? [] : [bytes];
    this.#bytes = bytes.length;
    if (this.#wanted > UNCOUNTED_BYTES && this.#room === null) this.#takeRoom();
  }

  #takeRoom(): void {
    const onRevoked = (): void =>
      this.#fail(new GrpcError('resourceExhausted', 'the message arrived too slowly while others waited'));
    this.#room = this.#memory.receive(this.#wanted, onRevoked);
    if (this.#room === null) this.#fail(new GrpcError('resourceExhausted', 'etcdserver: too many requests'));
  }

  #fail(error: GrpcError): void {
    this.close();
    this.#onError(error);
  }

  /** With its length before it. */
  #take(framed: Buffer): void {
    const message = framed.subarray(PREFIX_BYTES);
    if (message.length > MAX_MESSAGE_BYTES) return this.#fail(tooLong(message.length));
    if (framed[0] === 0) {
      if (this.#unzipping === null) this.#onMessage(message);
      else this.#inOrder(() => Promise.resolve(message));
    } else if (framed[0] === 1 && this.#isGzip) this.#inOrder(() => unzip(message));
    else this.#fail(new GrpcError('internal', 'grpc: compressed flag set with identity or empty encoding'));
  }

  #inOrder(read: () => Promise<Buffer>): void {
    const before = this.#unzipping ?? Promise.resolve();
    const done = before
      .then(read)
      .then(this.#onMessage, (error: unknown) =>
        this.#fail(
          error instanceof GrpcError ? error : new GrpcError('internal', 'grpc: the message is no gzip'),
        ),
      )
      .finally(() => {
        if (this.#unzipping === done) this.#unzipping = null;
      });
    this.#unzipping = done;
  }
}

function tooLong(length: number): GrpcError {
  return new GrpcError(
    'resourceExhausted',
    `grpc: received message larger than max (${length} vs. ${MAX_MESSAGE_BYTES})`,
  );
}

function unzip(message: Buffer): Promise<Buffer> {
  return new Promise((resolve, reject) =>
    gunzip(message, { maxOutputLength: MAX_MESSAGE_BYTES }, (error, bytes) => {
      if (error === null) resolve(bytes);
      else if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE')
        reject(tooLong(MAX_MESSAGE_BYTES + 1));
      else reject(error);
    }),
  );
}
