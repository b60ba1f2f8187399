import type { Message } from './message.ts';
import type {
  Configuration,
  Entry,
  HardState,
  LogIndex,
  LogPosition,
  Membership,
  NodeId,
  Role,
  SnapshotMeta,
  Term,
} from './types.ts';

/**
 * Make the hard state and the entries durable, and answer with `persisted`. Each write's `sequence` is one greater than
 * the previous write's. The entries replace everything at and after the index of the first entry.
 */
export interface PersistEffect {
  readonly type: 'persist';
  readonly sequence: number;
  readonly hardState: HardState | null;
  readonly entries: readonly Entry[];
}

/** Send once everything up to sequence `after` is durable; 0 means at once. */
export interface SendEffect {
  readonly type: 'send';
  readonly to: NodeId;
  readonly message: Message;
  readonly after: number;
}

/**
 * Read durable entries that are no longer in memory, for a follower. Read from `from` to `through` inclusive, and stop
 * early once their data exceed `maxBytes`. Answer with `entries-loaded`.
 */
export interface LoadEntriesEffect {
  readonly type: 'load-entries';
  readonly to: NodeId;
  readonly from: LogIndex;
  readonly through: LogIndex;
  readonly maxBytes: number;
}

/**
 * Read durable entries as for {@link LoadEntriesEffect}, and send those of `entriesTerm` in an `entries-response` to a
 * peer that lost them. If there are none, send nothing.
 */
export interface GiveEntriesEffect {
  readonly type: 'give-entries';
  readonly to: NodeId;
  readonly from: LogIndex;
  readonly through: LogIndex;
  readonly entriesTerm: Term;
  readonly maxBytes: number;
}

/**
 * The actions that a node must perform after a step. If their order matters, they must be performed in the order given.
 */
export type Effect =
  | PersistEffect
  /**
   * Replace the log and the state with this received snapshot. Answer with a `persisted` input that has this
   * `sequence`.
   */
  | {
      readonly type: 'install';
      readonly sequence: number;
      readonly from: NodeId;
      readonly meta: SnapshotMeta;
    }
  | SendEffect
  /** These entries are committed. Apply them in this order. */
  | { readonly type: 'apply'; readonly entries: readonly Entry[] }
  | LoadEntriesEffect
  | GiveEntriesEffect
  /** The log up to `through` is no longer needed. */
  | { readonly type: 'compact'; readonly through: LogPosition }
  /** Send the newest snapshot; answer with `snapshot-sent`. */
  | { readonly type: 'send-snapshot'; readonly to: NodeId; readonly term: Term }
  /** Whether an offered snapshot is wanted. */
  | { readonly type: 'snapshot-answer'; readonly accepted: boolean }
  /** The commands of this step's `propose` got consecutive indices from `first`. */
  | { readonly type: 'proposed'; readonly first: LogIndex; readonly term: Term }
  | { readonly type: 'refused'; readonly reason: 'not_leader' | 'busy'; readonly leader: NodeId | null }
  /** The commands of this step's `propose` were forwarded to the leader. Their outcome is reported under `id`. */
  | { readonly type: 'forwarded'; readonly id: number }
  | {
      readonly type: 'forward-ended';
      readonly id: number;
      readonly outcome:
        | { readonly type: 'appended'; readonly first: LogIndex; readonly term: Term }
        | { readonly type: 'refused' }
        /** No answer came: the commands may be in the leader's log or not. */
        | { readonly type: 'unknown' };
    }
  /** The membership change begins with the entry at `index`. */
  | { readonly type: 'membership-accepted'; readonly index: LogIndex; readonly membership: Membership }
  | { readonly type: 'membership-refused'; readonly reason: MembershipRefusal; readonly message: string }
  /** The read `id` may be answered from a state that has applied `index`. */
  | { readonly type: 'read-ready'; readonly id: number; readonly index: LogIndex }
  /** All unanswered reads with an id up to `id` are refused. */
  | { readonly type: 'reads-refused'; readonly id: number; readonly leader: NodeId | null }
  /** A `transfer` has ended, whether or not it succeeded. */
  | { readonly type: 'transfer-ended' }
  /**
   * This configuration is in effect from now on. `index` is the index of its entry, or of the snapshot that holds it.
   */
  | { readonly type: 'configuration'; readonly index: LogIndex; readonly configuration: Configuration }
  /** The following effects are only for observers. */
  | { readonly type: 'role'; readonly role: Role; readonly term: Term; readonly leader: NodeId | null }
  | { readonly type: 'voted'; readonly term: Term; readonly candidate: NodeId }
  | { readonly type: 'truncated'; readonly term: Term; readonly from: LogIndex; readonly through: LogIndex }
  /** The node received a message that no correct and up-to-date node sends, and did not act on it. */
  | { readonly type: 'ignored'; readonly from: NodeId; readonly reason: IgnoredReason };

/**
 * Why a membership change was refused.
 *
 * - `not_leader`: only a leader can change the membership.
 * - `in_progress`: another change has not finished, or this leader has not committed an entry of its term yet.
 * - `invalid`: the change is not valid for the current members.
 * - `quorum_at_risk`: too many voters of the new membership are unresponsive to form a quorum.
 */
export type MembershipRefusal = 'not_leader' | 'in_progress' | 'invalid' | 'quorum_at_risk';

/**
 * Why a received message was ignored.
 *
 * - `impossible`: it contradicts itself, or its term is higher than elections could have reached.
 * - `unknown_peer`: it is an answer from a node that is not a member.
 * - `second_leader`: its sender claims to lead a term that another node leads.
 * - `conflicts_with_commit`: it contradicts committed entries.
 * - `beyond_log`: it refers to entries that cannot exist.
 * - `repeated`: it is a request that was already received.
 */
export type IgnoredReason =
  'impossible' | 'unknown_peer' | 'second_leader' | 'conflicts_with_commit' | 'beyond_log' | 'repeated';
