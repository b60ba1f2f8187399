import type { NodeId } from '@seaworthy/core';

/**
 * What went wrong between two nodes.
 *
 * - `invalid_argument`: an option or an address is wrong; the message says what was expected.
 * - `listen_failed`: this node's address could not be bound.
 * - `unreachable`: the peer cannot be reached, or the connection to it was lost.
 * - `timeout`: the peer was reached, but did not complete the handshake in time.
 * - `wrong_version`, `wrong_cluster`, `unknown_node`, `unauthenticated`: the handshake was refused because the two
 *   sides use different protocol versions, belong to different clusters, do not know each other, or do not share the
 *   secret.
 * - `bad_frame`: a received frame violates the format, the limits or the order of frames.
 * - `outdated`: a node is refused because its state is older than a state in which the other side has already seen it.
 * - `unsupported`: the other side answers no questions, for example because its transport has no `answer` hook.
 * - `superseded`: the same peer opened a newer connection.
 * - `too_large`: something that this node wanted to send exceeds a limit, and was not sent.
 * - `busy`: too many connections are waiting for their handshake, or the other side has not started yet.
 * - `refused`: the receiver did not accept the snapshot, or did not answer the question.
 * - `aborted`: the sender cancelled the snapshot before it was complete.
 * - `closed`: this transport, or the peer's, was closed.
 */
export type TransportErrorCode =
  | 'invalid_argument'
  | 'listen_failed'
  | 'unreachable'
  | 'timeout'
  | 'wrong_version'
  | 'wrong_cluster'
  | 'unknown_node'
  | 'unauthenticated'
  | 'bad_frame'
  | 'outdated'
  | 'unsupported'
  | 'superseded'
  | 'too_large'
  | 'busy'
  | 'refused'
  | 'aborted'
  | 'closed';

const RETRYABLE: ReadonlySet<TransportErrorCode> = new Set<TransportErrorCode>([
  'listen_failed',
  'unreachable',
  'timeout',
  'busy',
  'superseded',
  'aborted',
]);

/** The one error class of `@seaworthy/transport-ws`; match on `code`. */
export class TransportError extends Error {
  override readonly name = 'TransportError';
  readonly code: TransportErrorCode;
  /** Whether the same attempt can succeed later without a change of configuration. */
  readonly retryable: boolean;
  /** The node on the other side, as far as it is known. */
  readonly peer: NodeId | null;

  constructor(
    code: TransportErrorCode,
    message: string,
    options: { cause?: unknown; peer?: NodeId | null; retryable?: boolean } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.retryable = options.retryable ?? RETRYABLE.has(code);
    this.peer = options.peer ?? null;
  }
}

/** A copy of `error` that names the peer that it concerns. */
export function concerning(peer: NodeId, error: TransportError): TransportError {
  if (error.peer !== null) return error;
  const { code, message, cause, retryable } = error;
  return new TransportError(code, message, { cause, retryable, peer });
}

/** The text of whatever was thrown. */
export function reasonOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}

/** Whether an error of any class is marked as retryable. */
export function isRetryable(error: unknown): boolean {
  return error instanceof Error && 'retryable' in error && error.retryable === true;
}
