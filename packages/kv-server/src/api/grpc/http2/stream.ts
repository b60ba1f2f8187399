import { owned } from '@seaworthy/core/internal';

import type { Http2Code } from './errors.ts';

/**
 * Waiting pieces are joined up to this length, so that the overhead of their objects is small compared with their
 * bytes.
 */
const JOINED_BYTES = 2_048;

/** What a stream needs from its connection. */
export interface StreamLink {
  /** Sends as much of a stream's data as flow control allows. */
  pump(stream: Http2Stream): void;
  /** Like `pump`, at the end of the tick. */
  pumpSoon(stream: Http2Stream): void;
  /** Whether more data of the stream would have to wait for the client. */
  holdsUp(stream: Http2Stream): boolean;
  reset(stream: Http2Stream, code: Http2Code): void;
  reportDrop(what: string): void;
}

/** Receives the client's side of one stream. */
export interface StreamListener {
  /** A chunk of the body. The listener may keep the bytes. */
  onData(bytes: Buffer): void;
  /** The client has ended its side of the stream. */
  onEnd(): void;
  /** The stream was reset or the connection closed. No other method is called afterwards. */
  onAbort(): void;
}

/** One request and its answer. */
export class Http2Stream {
  readonly id: number;
  readonly #link: StreamLink;
  /** Set once the request headers are accepted. */
  listener: StreamListener | null = null;
  /** The stream's send window. */
  window: number;
  /** Whether the client has ended its side of the stream. */
  isHalfClosed = false;
  /** Whether the stream is closed in both directions. */
  isOver = false;
  /** Headers that are sent before anything else. */
  head: Buffer | null = null;
  /** Body bytes still expected according to `content-length`; null without that header. */
  missingBytes: number | null = null;
  /** The chunks to send, from index {@link firstUnsent} on. */
  readonly body: Uint8Array[] = [];
  firstUnsent = 0;
  unsentBytes = 0;
  /** The unsent bytes as the outbox last counted them. */
  heldBytes = 0;
  /** The part of `heldBytes` that is blocked by this stream's own window. */
  stalledBytes = 0;
  /** The trailers, sent after the body. */
  tail: Buffer | null = null;

  /** @internal */
  constructor(id: number, link: StreamLink, window: number) {
    this.id = id;
    this.#link = link;
    this.window = window;
  }

  /** Begins the answer with encoded headers. */
  begin(headers: Buffer): void {
    if (this.isOver) return;
    this.head = headers;
    this.#link.pump(this);
  }

  /** Queues data, which the caller must not modify afterwards. */
  write(...pieces: readonly Uint8Array[]): void {
    if (this.isOver) return;
    for (const piece of pieces) {
      if (this.#link.holdsUp(this)) this.#keep(piece);
      else this.body.push(piece);
      this.unsentBytes += piece.length;
    }
    this.#link.pumpSoon(this);
  }

  #keep(piece: Uint8Array): void {
    const { body } = this;
    const last = body.length > this.firstUnsent ? body.at(-1) : undefined;
    if (last === undefined || last.length + piece.length > JOINED_BYTES) body.push(owned(piece));
    else body[body.length - 1] = owned(Buffer.concat([last, piece]));
  }

  /** Ends the response with encoded trailers, after all data written so far. */
  end(headers: Buffer): void {
    if (this.isOver) return;
    this.tail = headers;
    this.#link.pump(this);
  }

  /** Sends the headers, the body and the trailers in one call. */
  answer(head: Buffer, body: Uint8Array, tail: Buffer): void {
    if (this.isOver) return;
    this.head = head;
    this.body.push(this.#link.holdsUp(this) ? owned(body) : body);
    this.unsentBytes += body.length;
    this.tail = tail;
    this.#link.pump(this);
  }

  /**
   * Shortens {@link body} once half of it is sent. Shortening it after each piece would move a long array each time.
   */
  dropSent(): void {
    if (2 * this.firstUnsent < this.body.length) return;
    this.body.copyWithin(0, this.firstUnsent);
    this.body.length -= this.firstUnsent;
    this.firstUnsent = 0;
  }

  /** Sends pending data, as far as flow control allows. */
  flush(): void {
    if (!this.isOver) this.#link.pump(this);
  }

  /**
   * Resets a stream that the client reads too slowly, with INTERNAL_ERROR. etcd's clients resume a watch after that
   * code, whereas they abandon the watch after ENHANCE_YOUR_CALM or CANCEL. REFUSED_STREAM would wrongly tell them that
   * a write had no effect.
   */
  drop(why: string): void {
    if (!this.isOver) this.#link.reportDrop(`a gRPC stream was reset: ${why}`);
    this.reset('internal');
  }

  /** Resets the stream with RST_STREAM. */
  reset(code: Http2Code): void {
    if (!this.isOver) this.#link.reset(this, code);
  }
}
