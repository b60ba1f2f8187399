import type { WhenWritable } from '../../admission/semaphore.ts';
import type { Caller } from '../../service/auth/caller.ts';
import type { CallGate } from './call-gate.ts';
import type { Draft, Fields, Message, MessageType, SharedFields } from './message-type.ts';

/** The caller of a gRPC call, with its backpressure and cancellation. */
export interface CallContext {
  readonly caller: Caller;
  /**
   * Whether the call fails at once if there is no leader, instead of waiting for one (etcd's `hasleader`
   * metadata).
   */
  readonly needsLeader: boolean;
  /** Backpressure: delays a response until the client has read earlier ones. */
  readonly whenWritable: WhenWritable;
  /** Admits the call's answers. Default: the account of the caller's connection. */
  readonly gate?: CallGate | undefined;
  /** For a call without a gate: registers a listener for the end of the response. */
  readonly onSent?: (listener: () => void) => void;
  /** Whether the caller can split a transaction that is refused. If so, the limits of a native transaction apply. */
  readonly isDivisible?: boolean;
  /** Whether to skip the interceptors, because they have already seen the request that caused this work. */
  readonly isIntercepted?: boolean;
  /** Reports progress of a long call, which extends the server's timeout for it. */
  readonly onProgress?: () => void;
  /**
   * Whether the deadline has passed or the client has cancelled the call. Work that has not begun by then is not
   * carried out.
   */
  readonly isCancelled?: () => boolean;
}

/** The context for work that must finish even if the client has cancelled or its deadline has passed. */
export function pastDeadline(call: CallContext): CallContext {
  return { ...call, isCancelled: () => false, whenWritable: (run) => call.whenWritable(() => run(true)) };
}

/** Receives the outcome of a call, as a cheaper alternative to a promise. Neither method throws. */
export interface Responder<Response = unknown> {
  respond(response: Response): void;
  fail(error: unknown): void;
}

/** One request, one response. */
export interface UnaryMethod {
  readonly kind: 'unary';
  readonly request: MessageType;
  readonly response: MessageType;
  /** Whether the call is exempt from the server's timeout, and runs until the client's deadline. */
  readonly isLongRunning: boolean;
  /** Rejects with a {@link GrpcError}. `onGone` registers a listener for the cancellation of the call. */
  readonly answer: (
    request: unknown,
    context: CallContext,
    onGone: (listener: () => void) => void,
  ) => Promise<unknown>;
  /** The same as `answer` without a promise, for the most frequent methods. May throw a {@link GrpcError}. */
  readonly start?: (request: unknown, context: CallContext, responder: Responder) => void;
}

/** The sending side of a streaming call. */
export interface Outgoing<Response = unknown> {
  /** Never throws: a message that cannot be encoded fails the stream. */
  send(response: Response): void;
  /**
   * Sends one message with the fields of both arguments, each of which is encoded only once. `shared` is common to many
   * streams, and `own` is common to many messages of this stream.
   */
  sendShared(shared: SharedFields, own: SharedFields): void;
  end(): void;
  /** Ends the stream with an error. Any error other than a `GrpcError` is logged and sent as `internal`. */
  fail(error: unknown): void;
}

/** The receiving side of a streaming call. */
export interface Incoming<Request = unknown> {
  onMessage(request: Request): void;
  /** The client has half-closed the stream, and may still read. */
  onEnd(): void;
  /** The call was cancelled or has failed. */
  onGone(): void;
}

/** A method with any number of messages in each direction. */
export interface StreamMethod {
  readonly kind: 'stream';
  readonly request: MessageType;
  readonly response: MessageType;
  /** Whether the stream is a single answer in parts, which a stopping server tries to finish. Default false. */
  readonly isFinite?: boolean;
  readonly open: (outgoing: Outgoing, context: CallContext) => Incoming;
}

export type Method = UnaryMethod | StreamMethod;

/** Whether a call is finite, unlike a watch or the wait for a lock. */
export function endsByItself(method: Method): boolean {
  return method.kind === 'stream' ? method.isFinite === true : !method.isLongRunning;
}

/** Marks a stream as a single answer in parts. */
export function finite(method: StreamMethod): StreamMethod {
  return { ...method, isFinite: true };
}

export function unary<RequestFields extends Fields, ResponseFields extends Fields>(
  request: MessageType<RequestFields>,
  response: MessageType<ResponseFields>,
  answer: (
    request: Message<RequestFields>,
    context: CallContext,
    onGone: (listener: () => void) => void,
  ) => Promise<Draft<ResponseFields>>,
  isLongRunning = false,
): Method {
  return {
    kind: 'unary',
    request: request,
    response: response,
    isLongRunning,
    answer: answer as UnaryMethod['answer'],
  };
}

/** A unary method that hands its response to a {@link Responder}. */
export function unaryWithResponder<RequestFields extends Fields, ResponseFields extends Fields>(
  request: MessageType<RequestFields>,
  response: MessageType<ResponseFields>,
  start: (
    request: Message<RequestFields>,
    context: CallContext,
    responder: Responder<Draft<ResponseFields>>,
  ) => void,
): Method {
  const untyped = start as NonNullable<UnaryMethod['start']>;
  const answer: UnaryMethod['answer'] = (message, context) =>
    new Promise((respond, fail) => untyped(message, context, { respond, fail }));
  return { kind: 'unary', request, response, isLongRunning: false, answer, start: untyped };
}

export function stream<RequestFields extends Fields, ResponseFields extends Fields>(
  request: MessageType<RequestFields>,
  response: MessageType<ResponseFields>,
  open: (outgoing: Outgoing<Draft<ResponseFields>>, context: CallContext) => Incoming<Message<RequestFields>>,
): StreamMethod {
  return {
    kind: 'stream',
    request: request,
    response: response,
    open: open,
  };
}
