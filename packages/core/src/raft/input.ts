import type { MembershipChange } from './membership-change.ts';
import type { Message } from './message.ts';
import type { Distance } from './progress.ts';
import type { Entry, LogIndex, NodeId, SnapshotMeta, Term } from './types.ts';

/** Everything that can happen to a node. One input is one call of `Raft.step`. */
export type Input =
  /**
   * The smallest unit of time has passed. `now` is the time in milliseconds, and is needed if leases are used. The tick
   * does not count towards the silence of the peers that are `excused`. A leader that is given `distances` lets its far
   * followers commit early.
   */
  | {
      readonly type: 'tick';
      readonly now?: number;
      readonly excused?: readonly NodeId[] | undefined;
      readonly distances?: ReadonlyMap<NodeId, Distance> | undefined;
    }
  /**
   * `overloaded` means that the backlog of entries to apply is too large for a leader to accept forwarded commands. With
   * `awaitsCommits`, a follower asks to be told at once when the entries that it receives commit.
   */
  | {
      readonly type: 'receive';
      readonly from: NodeId;
      readonly message: Message;
      readonly overloaded?: boolean;
      readonly awaitsCommits?: boolean;
    }
  /**
   * Clients want these commands in the log, in this order. Either all are accepted or none, and none if the node is
   * `overloaded`.
   */
  | { readonly type: 'propose'; readonly commands: readonly Uint8Array[]; readonly overloaded?: boolean }
  /**
   * A client wants to read. `id` is greater than every earlier id. `now` is the time in milliseconds, and is needed if
   * leases are used.
   */
  | { readonly type: 'read'; readonly id: number; readonly now?: number }
  /** Everything up to and including the `persist` effect with this `sequence` is durable. */
  | { readonly type: 'persisted'; readonly sequence: number }
  /**
   * The result of the `load-entries` effect with the same `to` and `from`. `entries` is null if they are no longer
   * stored.
   */
  | {
      readonly type: 'entries-loaded';
      readonly to: NodeId;
      readonly from: LogIndex;
      readonly entries: readonly Entry[] | null;
    }
  /** This node made a durable snapshot of its own state. */
  | { readonly type: 'snapshot-taken'; readonly meta: SnapshotMeta }
  /**
   * Remove the entries that the newest snapshot covers, regardless of `keepEntries`, once all responsive followers have
   * them.
   */
  | { readonly type: 'trim-log' }
  /** A peer wants to send a snapshot; answered by a `snapshot-answer`. */
  | {
      readonly type: 'snapshot-offered';
      readonly from: NodeId;
      readonly term: Term;
      readonly meta: SnapshotMeta;
    }
  /** An accepted snapshot has arrived and is durable. */
  | { readonly type: 'snapshot-received'; readonly from: NodeId; readonly meta: SnapshotMeta }
  /**
   * A `send-snapshot` has ended. `meta` describes the snapshot that was sent, and is null if there was nothing to send.
   */
  | {
      readonly type: 'snapshot-sent';
      readonly to: NodeId;
      readonly meta: SnapshotMeta | null;
      readonly ok: boolean;
    }
  /** Messages to this peer were probably lost, or the connection to it broke. */
  | { readonly type: 'unreachable'; readonly peer: NodeId }
  /** Change the members; answered by `membership-accepted` or `membership-refused`. */
  | { readonly type: 'change-membership'; readonly changes: readonly MembershipChange[] }
  /** Hand leadership over. */
  | { readonly type: 'transfer'; readonly to: NodeId }
  /** Stop leading, and ask the most up-to-date follower to campaign, without waiting for the result. */
  | { readonly type: 'step-down' }
  /** Campaign now, without a pre-vote. */
  | { readonly type: 'campaign' }
  /**
   * The leader is known to be gone, so vote requests are considered without waiting for the election timeout. Ignored
   * with leases, which depend on that wait.
   */
  | { readonly type: 'forget-leader' }
  /** The node has started, and should apply the entries that it knew to be committed before the restart. */
  | { readonly type: 'replay' };
