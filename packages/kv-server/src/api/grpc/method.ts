import type { WhenWritable } from '../../admission/when-writable.ts';
import type { Caller } from '../../service/auth/caller.ts';
import type { Draft, Fields, Message, MessageType, SharedFields } from './message-type.ts';

/** Whoever makes a call. */
export interface CallContext {
  readonly caller: Caller;
  /** Whether it would rather hear at once that there is no leader than wait for one. */
  readonly needsLeader: boolean;
  /** Lets an answer wait until the client has taken those before. */
  readonly whenWritable: WhenWritable;
  /** Keeps the turns of this client from going on until what it returns is called: an answer takes more than one. */
  readonly hold?: () => () => void;
  /** Says that a part of a long call is done, so that it is not taken for one that hangs. */
  readonly onProgress?: () => void;
  /** Whether the deadline has passed or the client has cancelled the call. What has not begun by then is not carried out. */
  readonly isCancelled?: () => boolean;
}

/** One question, one answer. */
export interface UnaryMethod {
  readonly kind: 'unary';
  readonly request: MessageType;
  readonly response: MessageType;
  /** Whether it may wait for as long as the client does. */
  readonly isLongRunning: boolean;
  /** Rejects with a {@link GrpcError}. `onGone` hears when nobody waits for the answer any more. */
  readonly answer: (
    request: unknown,
    context: CallContext,
    onGone: (listener: () => void) => void,
  ) => Promise<unknown>;
}

/** Where the messages of a stream go. */
export interface Outgoing<Response = unknown> {
  /** Never throws: a message that cannot be encoded fails the stream. */
  send(response: Response): void;
  /** Sends a message with the fields of both: `shared` is the same for many, `own` for the next ones as well. */
  sendShared(shared: SharedFields, own: SharedFields): void;
  end(): void;
  /** With a `GrpcError`, or with one that only the log is told of. */
  fail(error: unknown): void;
}

/** What comes from a client that may send several messages. */
export interface Incoming<Request = unknown> {
  onMessage(request: Request): void;
  /** The client will send no more, and may still listen. */
  onEnd(): void;
  /** Nobody listens any more. */
  onGone(): void;
}

/** Any number of messages either way. */
export interface StreamMethod {
  readonly kind: 'stream';
  readonly request: MessageType;
  readonly response: MessageType;
  readonly open: (outgoing: Outgoing, context: CallContext) => Incoming;
}

export type Method = UnaryMethod | StreamMethod;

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

export function stream<RequestFields extends Fields, ResponseFields extends Fields>(
  request: MessageType<RequestFields>,
  response: MessageType<ResponseFields>,
  open: (outgoing: Outgoing<Draft<ResponseFields>>, context: CallContext) => Incoming<Message<RequestFields>>,
): Method {
  return {
    kind: 'stream',
    request: request,
    response: response,
    open: open,
  };
}
