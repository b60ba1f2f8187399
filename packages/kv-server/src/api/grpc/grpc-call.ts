import { owned } from '@seaworthy/core/internal';

import type { MethodMeter } from '../../health/grpc-meter.ts';
import { requestBytes } from './decoded-bytes.ts';
import type { GrpcApiOptions } from './grpc-api.ts';
import type { CallHeaders } from './grpc-connection.ts';
import { encodeHeaders } from './http2/hpack.ts';
import type { Http2Stream, StreamListener } from './http2/stream.ts';
import { encodeLong, isLong, type Piece } from './long-message.ts';
import { MessageReader, noMemory, UNCOUNTED_BYTES, wholeMessageIn } from './message-reader.ts';
import { MAX_REQUEST_FIELDS, type SharedFields } from './message-type.ts';
import {
  endsByItself,
  type CallContext,
  type Incoming,
  type Method,
  type Outgoing,
  type Responder,
  type UnaryMethod,
} from './method.ts';
import { asGrpcError, deadlineExceeded, encodeMessage, GRPC, GrpcError, type GrpcCode } from './status.ts';

export interface GrpcCallOptions {
  readonly api: GrpcApiOptions;
  readonly stream: Http2Stream;
  readonly method: Method;
  /** The meter, which has already counted the start of the call. */
  readonly meter: MethodMeter;
  readonly headers: CallHeaders;
  readonly context: CallContext;
  /**
   * Resolves once the client has read most of what the stream has written. Returns null if that is already the case.
   */
  readonly untilDrained: (stream: Http2Stream) => Promise<void> | null;
  /** Called with the decompressed size of each message from the client. */
  readonly onMessage: (bytes: number) => void;
  readonly onOver: (call: GrpcCall) => void;
}

/** The server's timeout for a call that makes no progress, if the client's deadline is later or absent. */
const MAX_CALL_MS = 7_000;
/** A stream with more unsent bytes than this is reset. */
const MAX_UNREAD_BYTES = 64 * 1_048_576;
/** The pieces of a long answer are written in one tick until this many bytes are unsent. */
const SHORT_PIECES_BYTES = 4_096;

/** A call that ends with one of these codes may have had no answer from the cluster. */
const UNANSWERED: ReadonlySet<GrpcCode> = new Set(['unavailable', 'deadlineExceeded', 'canceled']);

const TYPE = { name: 'content-type', value: 'application/grpc' } as const;
const HEAD = encodeHeaders([{ name: ':status', value: '200' }, TYPE]);
const DONE = encodeHeaders([
  { name: 'grpc-status', value: '0' },
  { name: 'grpc-message', value: '' },
]);

/** A response that refuses a compression must list the supported ones. */
const ENCODINGS = { name: 'grpc-accept-encoding', value: 'identity,gzip' } as const;

function statusOf({ code, message }: GrpcError): { readonly name: string; readonly value: string }[] {
  return [
    { name: 'grpc-status', value: String(GRPC[code]) },
    { name: 'grpc-message', value: encodeMessage(message) },
    ...(code === 'unimplemented' ? [ENCODINGS] : []),
  ];
}

/** Discards the rest of a call that already has its response. */
export const IGNORE_STREAM: StreamListener = {
  onData: () => undefined,
  onEnd: () => undefined,
  onAbort: () => undefined,
};

/** Fails a call with a trailers-only response, without reading its messages. */
export function refuse(stream: Http2Stream, error: GrpcError): StreamListener {
  stream.end(encodeHeaders([{ name: ':status', value: '200' }, TYPE, ...statusOf(error)]));
  return IGNORE_STREAM;
}

/** One call, from its first message to its status. */
export class GrpcCall implements StreamListener, Outgoing, Responder {
  readonly #options: GrpcCallOptions;
  /** Created only when a message is compressed or arrives in several pieces. Null until then. */
  #reader: MessageReader | null = null;
  readonly #begunAt: number;
  /** The client's deadline. */
  readonly #deadline: number;
  #endsAt: number;
  #incoming: Incoming | null = null;
  #onGone: (() => void) | null = null;
  #hasBegun = false;
  #hasHead = false;
  #isOver = false;
  /** Whether a message has been partly written. In that state, only a reset can end the call. */
  #isMidMessage = false;
  /**
   * The number of unsent bytes right after the latest shared message was written. Shared messages obey backpressure,
   * but the message for a single revision may be of any size.
   */
  #sharedBytes = 0;

  constructor(options: GrpcCallOptions) {
    const { api, headers } = options;
    this.#options = options;
    const now = api.clock.monotonicNow();
    this.#begunAt = now;
    this.#deadline = now + headers.timeoutMs;
    this.#endsAt = this.isLongRunning ? this.#deadline : Math.min(this.#deadline, now + MAX_CALL_MS);
  }

  /** Whether the call is over, or its deadline has passed even though {@link check} has not noticed that yet. */
  get isCancelled(): boolean {
    if (this.#isOver) return true;
    return this.#deadline < Infinity && this.#options.api.clock.monotonicNow() >= this.#deadline;
  }

  get #maxFields(): number {
    return MAX_REQUEST_FIELDS * this.#options.api.service.limitScale;
  }

  /** Starts the call, and opens a streaming method. A refusal fails the call. */
  open(): void {
    const { method, context } = this.#options;
    try {
      if (this.isCancelled) throw deadlineExceeded();
      if (method.kind === 'stream') this.#incoming = method.open(this, context);
    } catch (error) {
      this.fail(error);
    }
  }

  onData(bytes: Buffer): void {
    if (this.#isOver) return;
    const whole = this.#reader === null ? wholeMessageIn(bytes) : null;
    if (whole === null) (this.#reader ??= this.#newReader()).add(bytes);
    else this.#onMessage(whole);
  }

  #newReader(): MessageReader {
    const { api, headers } = this.#options;
    return new MessageReader(
      api.service.memory,
      headers.encoding,
      (message) => this.#onMessage(message),
      (error) => this.fail(error),
    );
  }

  onEnd(): void {
    const pending = this.#reader?.pending ?? null;
    if (pending === null) this.#onLast();
    else void pending.then(() => this.onEnd());
  }

  onAbort(): void {
    if (this.#isOver) return;
    // A client resets the stream at its deadline, usually before the periodic check sees it.
    this.#finish(this.isCancelled ? 'deadlineExceeded' : 'canceled');
    this.#incoming?.onGone();
    this.#onGone?.();
  }

  send(response: unknown): void {
    const { method } = this.#options;
    try {
      if (this.#mayWrite()) this.#write(method.response.encodeFramed(response as object));
    } catch (error) {
      this.fail(error);
    }
  }

  sendShared(shared: SharedFields, own: SharedFields): void {
    try {
      if (this.#mayWrite()) this.#write(shared.framed(own.bytes.length), own.bytes);
      this.#sharedBytes = this.#options.stream.unsentBytes;
    } catch (error) {
      this.fail(error);
    }
  }

  #write(...pieces: readonly Uint8Array[]): void {
    const { stream, meter } = this.#options;
    for (const { length } of pieces) meter.sentBytes += length;
    stream.write(...pieces);
  }

  #mayWrite(): boolean {
    const { stream } = this.#options;
    if (this.#isOver) return false;
    if (stream.unsentBytes > MAX_UNREAD_BYTES + this.#sharedBytes) {
      // Reset the stream: a client that does not read would not read a status either.
      stream.drop(`more than ${MAX_UNREAD_BYTES} bytes were not read`);
      return false;
    }
    this.#begin();
    return true;
  }

  end(): void {
    if (this.#isOver) return;
    this.#begin();
    this.#options.stream.end(DONE);
    this.#finish('ok');
  }

  fail(reason: unknown): void {
    if (this.#isOver) return;
    const { stream, api } = this.#options;
    const error = asGrpcError(reason, api.onInternal);
    if (this.#isMidMessage) return stream.reset('cancel');
    if (this.#hasHead) stream.end(encodeHeaders(statusOf(error)));
    else refuse(stream, error);
    this.#finish(error.code);
    this.#incoming?.onGone();
    this.#onGone?.();
  }

  /** Restarts the server's timeout after progress, up to the client's deadline. */
  extendDeadline(): void {
    const later = this.#options.api.clock.monotonicNow() + MAX_CALL_MS;
    this.#endsAt = Math.min(this.#deadline, Math.max(this.#endsAt, later));
  }

  /** Fails the call if the client's deadline or the server's timeout has passed. */
  check(now: number): void {
    if (this.#options.context.gate?.isWaiting === true) this.extendDeadline();
    if (now < this.#endsAt) return;
    this.fail(
      this.#endsAt === this.#deadline
        ? deadlineExceeded()
        : new GrpcError('unavailable', 'etcdserver: request timed out'),
    );
  }

  /** The call's stream if other calls are waiting for the client to read it, or else null. */
  get blockingStream(): Http2Stream | null {
    return this.#options.context.gate?.delaysOthers === true ? this.#options.stream : null;
  }

  /** Whether the call is a stream, or may wait for as long as the client likes. */
  get isLongRunning(): boolean {
    const { method } = this.#options;
    return method.kind === 'stream' || method.isLongRunning;
  }

  get endsByItself(): boolean {
    return endsByItself(this.#options.method);
  }

  /** On shutdown, fails a streaming or long-running call. Other calls run to completion. */
  stop(): void {
    if (this.isLongRunning) this.fail(new GrpcError('unavailable', 'etcdserver: server stopped'));
  }

  #onLast(): void {
    if (this.#isOver) return;
    if (this.#reader?.isIncomplete === true)
      return this.fail(new GrpcError('internal', 'the message is incomplete'));
    if (this.#incoming !== null) this.#incoming.onEnd();
    else if (!this.#hasBegun) this.fail(new GrpcError('internal', 'the call has no message'));
  }

  #begin(): void {
    if (this.#hasHead) return;
    this.#hasHead = true;
    this.#options.stream.begin(HEAD);
  }

  #onMessage(message: Buffer): void {
    const { method } = this.#options;
    if (this.#isOver) return;
    this.#options.meter.receivedBytes += message.length;
    this.#options.onMessage(message.length);
    try {
      if (this.isCancelled) throw deadlineExceeded();
      if (this.#incoming !== null) this.#incoming.onMessage(method.request.decode(message, this.#maxFields));
      else if (method.kind === 'unary' && !this.#hasBegun)
        this.#answer(method, this.isLongRunning ? owned(message) : message);
    } catch (error) {
      this.fail(error);
    }
  }

  #answer(method: UnaryMethod, encoded: Buffer): void {
    this.#hasBegun = true;
    const request = method.request.decode(encoded, this.#maxFields);
    if (method.start === undefined || encoded.length > UNCOUNTED_BYTES)
      this.#awaitAnswer(method, request, requestBytes(encoded.length, request));
    else method.start(request, this.#options.context, this);
  }

  #awaitAnswer(method: UnaryMethod, request: unknown, bytes: number): void {
    const answer = (): Promise<unknown> =>
      method.answer(request, this.#options.context, (listener) => (this.#onGone = listener));
    (bytes > UNCOUNTED_BYTES ? this.#withMemory(bytes, answer) : answer()).then(
      (response) => this.respond(response),
      (error: unknown) => this.fail(error),
    );
  }

  /** Sends the response of a unary call. */
  respond(response: unknown): void {
    if (this.#isOver) return;
    const { api, method, stream, meter } = this.#options;
    try {
      if (isLong(response)) return this.#respondInSteps(response as Record<string, unknown>);
      const message = method.response.encodeFramed(response as object);
      // Write the response before the next query runs, because the backpressure check of that query must count this
      // response.
      if (stream.isHalfClosed) {
        stream.answer(HEAD, message, DONE);
        meter.sentBytes += message.length;
        return this.#finish('ok');
      }
      // Defer the status. Some clients half-close the stream in a separate frame, and a status sent before that frame
      // arrives would reset their stream.
      this.#begin();
      this.#write(message);
      api.clock.defer(() => this.end());
    } catch (error) {
      this.fail(error);
    }
  }

  #respondInSteps(response: Record<string, unknown>): void {
    this.#answerInSteps(response).catch((error: unknown) => this.fail(error));
  }

  /**
   * Accounts for the message's memory until the method is done. The request is a view of the message, so it keeps the
   * message alive even after the client has gone.
   */
  #withMemory(bytes: number, answer: () => Promise<unknown>): Promise<unknown> {
    const { memory } = this.#options.api.service;
    if (!memory.hold(bytes)) throw noMemory();
    const release = (): void => memory.release(bytes);
    try {
      const answered = answer();
      // The release is not chained to the returned promise, because that would add a microtask. The response must be
      // written before the next query runs.
      answered.then(release, release);
      return answered;
    } catch (error) {
      release();
      throw error;
    }
  }

  /** Encodes each piece of a long answer once most of the previous piece has been sent. */
  async #answerInSteps(response: Record<string, unknown>): Promise<void> {
    const { api, context, method, stream, untilDrained } = this.#options;
    const nextTick = (): Promise<void> => new Promise((resolve) => api.clock.defer(resolve));
    const unwatch = api.service.memoryGuard.watchAnswer(() =>
      stream.drop('its list kept old values in memory'),
    );
    const { output } = context.caller;
    try {
      const work = encodeLong(method.response, response);
      let step = work.next();
      for (; step.done !== true; step = work.next()) {
        this.extendDeadline();
        await nextTick();
        if (this.#isOver) return;
      }
      this.#begin();
      this.#isMidMessage = true;
      // From here on only the client's deadline applies, because the client decides how fast it reads.
      this.#endsAt = this.#deadline;
      context.gate?.beginSending();
      for (const piece of step.value) {
        const admitted = output?.untilAdmitted(piece.length) ?? null;
        if (admitted !== null) await admitted;
        if (this.#isOver) return;
        this.#writePiece(piece);
        // Short pieces share a tick.
        if (stream.unsentBytes < SHORT_PIECES_BYTES) continue;
        await nextTick();
        await untilDrained(stream);
        if (this.#isOver) return;
      }
      this.end();
    } finally {
      unwatch();
    }
  }

  #writePiece({ length, encode }: Piece): void {
    const bytes = encode();
    if (bytes.length !== length)
      throw new RangeError(`a piece of ${length} bytes was encoded in ${bytes.length}`);
    this.#write(bytes);
  }

  #finish(code: GrpcCode): void {
    const { api, meter } = this.#options;
    // The call may already be over, because writing the status can close the connection.
    if (!this.#isOver) meter.end(code, api.clock.monotonicNow() - this.#begunAt);
    this.#isOver = true;
    this.#reader?.close();
    this.#options.context.gate?.close(!UNANSWERED.has(code));
    this.#options.onOver(this);
  }
}
