/**
 * Identifies a proposal, so that it takes effect at most once, no matter how often it is retried or on which members.
 */
export interface ProposalId {
  /** A session id that `openSession` returned. */
  readonly session: number;
  /** An integer that starts at 1 and increases with each command of the session. */
  readonly sequence: number;
}

/**
 * Why a call of a replica failed. With any code except the first two, the call has not run its command and never will.
 *
 * - `outcome_unknown`: the command may have run, or may still run. Call `propose(command, error.retry)` to find out.
 * - `invalid_result`: the command ran, but its result cannot be stored.
 * - `timeout`, `aborted`: the deadline passed, or the signal fired.
 * - `busy`: too many calls are waiting on this member.
 * - `stopped`: this replica has stopped, failed or been removed.
 * - `level_not_reached`: not all members support the command's level yet.
 * - `session_expired`: the cluster has forgotten the session, or the session's answer for this sequence number. An
 *   earlier attempt may have run the command.
 * - `proposal_conflict`: the session and sequence number were used for another command.
 * - `snapshot_failed`: `takeSnapshot` could not create or store a snapshot; `cause` says why.
 * - `replay_pending`: `stateMachine` was used after a restart, before the member had applied its log again.
 * - `invalid_argument`: the call itself is wrong.
 * - `invalid_state_machine`: the state machine violates its interface, or a replay gave other results than before.
 * - `apply_failed`: the state machine threw in `apply`; the replica stops.
 * - `release_too_old`: the cluster's level is higher than this release supports; the replica stops.
 * - `unreadable_data`: an entry or a snapshot has an unknown format, or was written for another kind of state machine;
 *   the replica stops.
 * - `invalid_backup`: the bytes are not a complete and intact backup of a replica.
 * - `not_recoverable`: the directory holds no data from which a new cluster can be created.
 */
export type ReplicaErrorCode =
  | 'outcome_unknown'
  | 'invalid_result'
  | 'timeout'
  | 'aborted'
  | 'busy'
  | 'stopped'
  | 'level_not_reached'
  | 'session_expired'
  | 'proposal_conflict'
  | 'snapshot_failed'
  | 'replay_pending'
  | 'invalid_argument'
  | 'invalid_state_machine'
  | 'apply_failed'
  | 'release_too_old'
  | 'unreadable_data'
  | 'invalid_backup'
  | 'not_recoverable';

const RETRYABLE: ReadonlySet<ReplicaErrorCode> = new Set<ReplicaErrorCode>([
  'timeout',
  'busy',
  'level_not_reached',
]);

/** The error of a replica's calls and of its state machine; match on `code`. */
export class ReplicaError extends Error {
  override readonly name = 'ReplicaError';
  readonly code: ReplicaErrorCode;
  /**
   * Whether it is safe to repeat the same call, and the call may then succeed. False for `outcome_unknown`, because
   * repeating that call without `retry` could run the command twice.
   */
  readonly retryable: boolean;
  /**
   * Set for `outcome_unknown`. Pass it as the options of `propose`, on any member, to get the command's result without
   * running the command twice.
   */
  readonly retry: ProposalId | undefined;

  constructor(
    code: ReplicaErrorCode,
    message: string,
    options: { cause?: unknown; retry?: ProposalId } = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.retryable = RETRYABLE.has(code);
    this.retry = options.retry;
  }
}

/** The message of whatever was thrown. */
export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}
