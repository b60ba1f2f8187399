import type { GrpcApiOptions } from './grpc-api.ts';
import type { CallHeaders } from './grpc-connection.ts';
import { encodeHeaders } from './http2/hpack.ts';
import type { Http2Stream, StreamListener } from './http2/stream.ts';
import { encodeLong, isLong } from './long-message.ts';
import { MessageReader, noMemory, UNCOUNTED_BYTES } from './message-reader.ts';
import { MAX_REQUEST_FIELDS, type SharedFields } from './message-type.ts';
import type { CallContext, Incoming, Method, Outgoing, UnaryMethod } from './method.ts';
import { asGrpcError, deadlineExceeded, encodeMessage, GRPC, GrpcError } from './status.ts';

export interface GrpcCallOptions {
  readonly api: GrpcApiOptions;
  readonly stream: Http2Stream;
  readonly method: Method;
  readonly headers: CallHeaders;
  readonly context: CallContext;
  /** Hears the size of each message of the client, unzipped. */
  readonly onMessage: (bytes: number) => void;
  readonly onOver: (call: GrpcCall) => void;
}

/** What a call may take without progress whose client waits longer, or for ever. */
const MAX_CALL_MS = 7_000;
/** Messages of one stream that wait for its client. */
const MAX_UNREAD_BYTES = 64 * 1_048_576;

const TYPE = { name: 'content-type', value: 'application/grpc' } as const;
const HEAD = encodeHeaders([{ name: ':status', value: '200' }, TYPE]);
const DONE = encodeHeaders([
  { name: 'grpc-status', value: '0' },
  { name: 'grpc-message', value: '' },
]);

/** A client whose compression is refused must hear which one is supported. */
const ENCODINGS = { name: 'grpc-accept-encoding', value: 'identity,gzip' } as const;

function statusOf({ code, message }: GrpcError): { readonly name: string; readonly value: string }[] {
  return [
    { name: 'grpc-status', value: String(GRPC[code]) },
    { name: 'grpc-message', value: encodeMessage(message) },
    ...(code === 'unimplemented' ? [ENCODINGS] : []),
  ];
}

/** Hears the rest of a call that was answered already. */
export const IGNORE_STREAM: StreamListener = {
  onData: () => undefined,
  onEnd: () => undefined,
  onAbort: () => undefined,
};

/** Answers a call of which nothing is worth reading. */
export function refuse(stream: Http2Stream, error: GrpcError): StreamListener {
  stream.end(encodeHeaders([{ name: ':status', value: '200' }, TYPE, ...statusOf(error)]));
  return IGNORE_STREAM;
}

/** One call, from its first message to its status. */
export class GrpcCall implements StreamListener, Outgoing {
  readonly #options: GrpcCallOptions;
  readonly #reader: MessageReader;
  /** Until when the client waits. */
  readonly #deadline: number;
  #endsAt: number;
  #incoming: Incoming | null = null;
  #onGone: () => void = () => undefined;
  #hasBegun = false;
  #hasHead = false;
  #isOver = false;

  constructor(options: GrpcCallOptions) {
    const { api, method, headers } = options;
    const { clock, service } = api;
    this.#options = options;
    const isLongRunning = method.kind === 'stream' || method.isLongRunning;
    const now = clock.monotonicNow();
    this.#deadline = now + headers.timeoutMs;
    this.#endsAt = isLongRunning ? this.#deadline : Math.min(this.#deadline, now + MAX_CALL_MS);
    this.#reader = new MessageReader(
      service.memory,
      headers.encoding,
      (message) => this.#onMessage(message),
      (error) => this.fail(error),
    );
  }

  /** Whether the call is over, or its deadline has passed and {@link check} has not seen that yet. */
  get isCancelled(): boolean {
    if (this.#isOver) return true;
    return this.#deadline < Infinity && this.#options.api.clock.monotonicNow() >= this.#deadline;
  }

  /** Lets the method of a stream begin, which may refuse. */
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
    if (!this.#isOver) this.#reader.add(bytes);
  }

  onEnd(): void {
    const { pending } = this.#reader;
    if (pending === null) this.#onLast();
    else void pending.then(() => this.onEnd());
  }

  onAbort(): void {
    if (this.#isOver) return;
    this.#finish();
    this.#incoming?.onGone();
    this.#onGone();
  }

  send(response: unknown): void {
    const { stream, method } = this.#options;
    try {
      if (this.#mayWrite()) stream.write(method.response.encodeFramed(response as object));
    } catch (error) {
      this.fail(error);
    }
  }

  sendShared(shared: SharedFields, own: SharedFields): void {
    try {
      if (this.#mayWrite()) this.#options.stream.write(shared.framed(own.bytes.length), own.bytes);
    } catch (error) {
      this.fail(error);
    }
  }

  #mayWrite(): boolean {
    const { stream } = this.#options;
    if (this.#isOver) return false;
    if (stream.unsentBytes > MAX_UNREAD_BYTES) {
      // It would not read why, either.
      stream.reset('calm');
      return false;
    }
    this.#begin();
    return true;
  }

  end(): void {
    if (this.#isOver) return;
    this.#begin();
    this.#options.stream.end(DONE);
    this.#finish();
  }

  fail(reason: unknown): void {
    if (this.#isOver) return;
    const { stream, api } = this.#options;
    const error = asGrpcError(reason, api.onInternal);
    if (this.#hasHead) stream.end(encodeHeaders(statusOf(error)));
    else refuse(stream, error);
    this.#finish();
    this.#incoming?.onGone();
    this.#onGone();
  }

  /** A part of it is done. */
  extendDeadline(): void {
    const later = this.#options.api.clock.monotonicNow() + MAX_CALL_MS;
    this.#endsAt = Math.min(this.#deadline, Math.max(this.#endsAt, later));
  }

  /** Ends it if it takes too long. */
  check(now: number): void {
    if (now < this.#endsAt) return;
    this.fail(
      this.#endsAt === this.#deadline
        ? deadlineExceeded()
        : new GrpcError('unavailable', 'etcdserver: request timed out'),
    );
  }

  /** The server stops. Who waits for an answer will have it. */
  stop(): void {
    if (this.#options.method.kind === 'stream' || this.#options.method.isLongRunning)
      this.fail(new GrpcError('unavailable', 'etcdserver: server stopped'));
  }

  #onLast(): void {
    if (this.#isOver) return;
    if (this.#reader.isWithin) return this.fail(new GrpcError('internal', 'the message is incomplete'));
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
    this.#options.onMessage(message.length);
    try {
      if (this.isCancelled) throw deadlineExceeded();
      if (this.#incoming !== null)
        this.#incoming.onMessage(method.request.decode(message, MAX_REQUEST_FIELDS));
      else if (method.kind === 'unary' && !this.#hasBegun) this.#answer(method, message);
    } catch (error) {
      this.fail(error);
    }
  }

  #answer(method: UnaryMethod, encoded: Buffer): void {
    const { context, stream } = this.#options;
    this.#hasBegun = true;
    const request = method.request.decode(encoded, MAX_REQUEST_FIELDS);
    const answer = (): Promise<unknown> =>
      method.answer(request, context, (listener) => (this.#onGone = listener));
    (encoded.length > UNCOUNTED_BYTES ? this.#withMemory(encoded.length, answer) : answer())
      .then((response) => {
        if (this.#isOver) return;
        if (isLong(response)) return this.#answerInSteps(response as Record<string, unknown>);
        const message = method.response.encodeFramed(response as object);
        // Before the next query has its turn, which must see that this answer waits.
        stream.answer(HEAD, message, DONE);
        return this.#finish();
      })
      .catch((error: unknown) => this.fail(error));
  }

  /** A request is a view of its message, which so stays in memory until the method is done, even if the client has left. */
  #withMemory(bytes: number, answer: () => Promise<unknown>): Promise<unknown> {
    const { memory } = this.#options.api.service;
    if (!memory.hold(bytes)) throw noMemory();
    const release = (): void => memory.release(bytes);
    try {
      const answered = answer();
      // Beside the chain and not in it: the answer must be written before the next query has its turn.
      answered.then(release, release);
      return answered;
    } catch (error) {
      release();
      throw error;
    }
  }

  async #answerInSteps(response: Record<string, unknown>): Promise<void> {
    const { api, context, method, stream } = this.#options;
    const release = context.hold?.();
    try {
      const work = encodeLong(method.response, response);
      let step = work.next();
      for (; step.done !== true; step = work.next()) {
        this.extendDeadline();
        await new Promise<void>((resolve) => api.clock.defer(resolve));
        if (this.#isOver) return;
      }
      this.#begin();
      for (const piece of step.value) stream.write(piece);
      this.end();
    } finally {
      release?.();
    }
  }

  #finish(): void {
    this.#isOver = true;
    this.#reader.close();
    this.#options.onOver(this);
  }
}
