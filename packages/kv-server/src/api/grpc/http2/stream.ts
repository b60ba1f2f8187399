import type { Http2Code } from './errors.ts';

/** What a stream needs of its connection. */
export interface StreamLink {
  /** Sends as much of a stream as it may. */
  pump(stream: Http2Stream): void;
  /** The same at the end of the turn. */
  pumpSoon(stream: Http2Stream): void;
  reset(stream: Http2Stream, code: Http2Code): void;
}

/** Hears what the client sends in one stream. */
export interface StreamListener {
  /** A piece of the body; the bytes are its own. */
  onData(bytes: Buffer): void;
  /** The client has sent all that it will. */
  onEnd(): void;
  /** Nobody wants an answer any more. Nothing else is called afterwards. */
  onAbort(): void;
}

/** One request and its answer. */
export class Http2Stream {
  readonly id: number;
  readonly #link: StreamLink;
  /** Set once the request was looked at. */
  listener: StreamListener | null = null;
  /** Bytes that the client takes. */
  window: number;
  /** Whether the client has sent all that it will. */
  isHalfClosed = false;
  /** Whether nothing more will be sent or heard. */
  isOver = false;
  /** Headers that are sent before anything else. */
  head: Buffer | null = null;
  /** What the request has yet to send by its `content-length`; null without one. */
  missingBytes: number | null = null;
  /** What waits to be sent, from the piece {@link firstUnsent} on. */
  readonly body: Uint8Array[] = [];
  firstUnsent = 0;
  unsentBytes = 0;
  /** What of it the connection counts as held up. */
  heldBytes = 0;
  /** What of that waits because the client does not read this very stream. */
  stalledBytes = 0;
  /** Headers that end the answer, once all of it was sent. */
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

  /** The bytes must not change any more. */
  write(...pieces: readonly Uint8Array[]): void {
    if (this.isOver) return;
    for (const piece of pieces) {
      this.body.push(piece);
      this.unsentBytes += piece.length;
    }
    this.#link.pumpSoon(this);
  }

  /** Ends the answer with encoded headers, behind all that was written. */
  end(headers: Buffer): void {
    if (this.isOver) return;
    this.tail = headers;
    this.#link.pump(this);
  }

  /** The whole answer at once. */
  answer(head: Buffer, body: Uint8Array, tail: Buffer): void {
    if (this.isOver) return;
    this.head = head;
    this.body.push(body);
    this.unsentBytes += body.length;
    this.tail = tail;
    this.#link.pump(this);
  }

  /** Shortens {@link body} once half of it is sent. To do so for each piece would move a long list each time. */
  dropSent(): void {
    if (2 * this.firstUnsent < this.body.length) return;
    this.body.copyWithin(0, this.firstUnsent);
    this.body.length -= this.firstUnsent;
    this.firstUnsent = 0;
  }

  /** Sends what waits, as far as the client takes it. */
  flush(): void {
    if (!this.isOver) this.#link.pump(this);
  }

  /** Ends it without an answer. */
  reset(code: Http2Code): void {
    if (!this.isOver) this.#link.reset(this, code);
  }
}
