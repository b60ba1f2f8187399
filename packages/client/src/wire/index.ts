/**
 * The messages of the native protocol, with their encoders and decoders. They are exported for Seaworthy's own
 * packages, and may change in any release.
 *
 * @internal
 * @packageDocumentation
 */
export { authorizationIn, authorizationProtocol } from './authorization-protocol.ts';
export {
  commandBytes,
  COMMAND_HEADER_BYTES,
  encodeCommand,
  NO_SESSION,
  OPERATION_NUMBERS,
  peekOperation,
  stampChecked,
  stampSession,
  stampTime,
  writeCommand,
  type Command,
  type Operation,
  type Request,
  type IdempotencyKey,
} from './command.ts';
export { ByteReader } from './byte-reader.ts';
export { ByteWriter } from './byte-writer.ts';
export { CommandReader, decodeCommand } from './command-reader.ts';
export { ERROR_CODES, isRetryable, WireError, type ErrorCode } from './errors.ts';
export {
  decodeItems,
  decodeWelcome,
  encodeItems,
  encodeReplies,
  encodeWelcome,
  forEachItem,
  FRAME_FORWARD,
  FRAME_REPLIES,
  FRAME_REQUESTS,
  FRAME_TRACES,
  FRAME_WELCOME,
  NATIVE_PATH,
  NATIVE_PROTOCOL,
  replyBytes,
  type Item,
  type OutgoingReply,
  type Welcome,
} from './frame.ts';
export { DEFAULT_LIMITS, FIRST_LONG_LEASE, type Limits } from './limits.ts';
export { decodeLoggedTransaction, loggedLeaseId, loggedLeaseTime } from './logged-transaction.ts';
export { MEMBER_ERROR_CODES, type MemberErrorCode } from './member-errors.ts';
export { FRAME_PART, PARTS_PROTOCOL, splitFrame } from './parts.ts';
export {
  decodeReply,
  ANSWER_HEADER_BYTES,
  answerBytes,
  encodeAnswer,
  writeAnswer,
  encodeRefusal,
  isRefusalRetryable,
  type Answer,
  type KeyState,
  type ErrorReply,
  type Reply,
} from './reply.ts';
export {
  decodeOutcomes,
  encodeOutcomes,
  ItemList,
  type KeyItem,
  type Outcome,
  type WrittenOutcome,
} from './outcome.ts';
export {
  decodeTransaction,
  encodeTransaction,
  isReadOnly,
  MAX_ACTIONS,
  MAX_DEPTH,
  NATIVE_SHAPE,
  WIDE_SHAPE,
  type TransactionShape,
  type Action,
  type Aspect,
  type Comparison,
  type KeyRange,
  type Relation,
  type Transaction,
} from './transaction.ts';
export {
  decodeChanges,
  decodeChangesLazily,
  decodeWatch,
  encodeChange,
  encodePause,
  encodeWatch,
  pauseIn,
  restampWatch,
  type Changes,
  type KeyChange,
  type WatchRequest,
} from './watch.ts';
export {
  endOf,
  toRange,
  toTransaction,
  type Condition,
  type Encoding,
  type Keys,
  type PlainAction,
  type PlainTransaction,
} from './plain.ts';
export { decodeOutcomesLazily, type LazyOutcomes } from './lazy-items.ts';
export { RenewalBatcher, renewalOf } from './renewal-batcher.ts';
export { Session } from './session.ts';
export { decodeTrace, encodeTrace, TRACE_BYTES, traceIn, type TraceContext } from './trace.ts';
export { isInQueue, numberOfLease } from './lease-ids.ts';
export { InterceptorChain } from '../util/interceptor-chain.ts';
export { Slab } from '../util/slab.ts';
