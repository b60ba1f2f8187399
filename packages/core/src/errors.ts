import type { NodeId } from './raft/types.ts';

/**
 * The reason why a request failed.
 *
 * - `not_leader`: only the leader can do this. The error's `leader` names it, if known. Nothing was appended.
 * - `outcome_unknown`: the command was appended, but leadership was lost before it was seen to commit. It may still be
 *   applied.
 * - `busy`: too much work is already waiting. Nothing was appended.
 * - `quorum_at_risk`: the membership change would leave too few responsive voters. Nothing was appended.
 * - `superseded`: the membership has changed, but not in the way that this call requested.
 * - `stopped`: the node is stopping or has stopped. Nothing was appended.
 * - `invalid_argument`: the call itself is wrong.
 * - `corrupt_state`: the stored state is inconsistent, so the node does not start.
 */
export type RaftErrorCode =
  | 'not_leader'
  | 'outcome_unknown'
  | 'busy'
  | 'quorum_at_risk'
  | 'superseded'
  | 'stopped'
  | 'invalid_argument'
  | 'corrupt_state';

const RETRYABLE: ReadonlySet<RaftErrorCode> = new Set<RaftErrorCode>([
  'not_leader',
  'busy',
  'quorum_at_risk',
]);

/** The one error class of `@seaworthy/core`; match on `code`. */
export class RaftError extends Error {
  override readonly name = 'RaftError';
  readonly code: RaftErrorCode;
  /** Whether the same call can succeed later, here or on another node, and cannot take effect twice. */
  readonly retryable: boolean;
  /** With `not_leader`: the leader, where this node knows one. */
  readonly leader: NodeId | null;

  constructor(
    code: RaftErrorCode,
    message: string,
    options: { cause?: unknown; leader?: NodeId | null } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.retryable = RETRYABLE.has(code);
    this.leader = options.leader ?? null;
  }
}
