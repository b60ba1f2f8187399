import type { RaftError } from '../errors.ts';
import type { Clock, LogStore, Random, SnapshotStore, StateMachine, Transport } from '../ports/index.ts';
import type { Effect, IgnoredReason } from '../raft/effect.ts';
import type { Input } from '../raft/input.ts';
import type { RaftView } from '../raft/raft.ts';
import type {
  Configuration,
  Entry,
  LogIndex,
  LogPosition,
  LostEntries,
  NodeId,
  Role,
  Term,
} from '../raft/types.ts';

/** The outcome of a proposed command. `result` is what the state machine returned. */
export type ProposalOutcome<Result> =
  | { readonly ok: true; readonly index: LogIndex; readonly result: Result }
  | { readonly ok: false; readonly error: RaftError };

/** The outcome of a linearizable read. Once it is `ok`, the local state machine may be read. */
export type ReadOutcome =
  { readonly ok: true; readonly applied: LogIndex } | { readonly ok: false; readonly error: RaftError };

/** How far one follower's log is known to agree with the leader's. */
export interface PeerStatus {
  readonly id: NodeId;
  readonly match: LogIndex;
  readonly state: 'probe' | 'replicate' | 'snapshot';
  readonly recentlyActive: boolean;
}

/**
 * A summary of a node's state. `snapshot <= applied <= commit <= last` always holds. A node that has stopped or failed
 * is shown as a follower without a leader.
 */
export interface NodeStatus {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: Term;
  readonly leader: NodeId | null;
  readonly snapshot: LogIndex;
  readonly applied: LogIndex;
  readonly commit: LogIndex;
  readonly last: LogIndex;
  /**
   * Set while this node is missing entries that it lost to disk damage. Such a node follows a leader, but does not
   * campaign.
   */
  readonly lost: LostEntries | null;
  /** The voters and learners in effect. See `configuration` for the complete configuration. */
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly configuration: Configuration;
  /** On the leader, every other member; otherwise empty. */
  readonly peers: readonly PeerStatus[];
}

/** A node's full observable state, for checks and visualizations. */
export interface NodeInspection {
  readonly view: RaftView;
  readonly applied: LogIndex;
  /** The term of the entry at `index`; undefined if the log does not have it. */
  termAt(index: LogIndex): Term | undefined;
}

/** A callback that is called after each step of the protocol. */
export type StepWatch = (input: Input, effects: readonly Effect[], view: RaftView) => void;

/**
 * A mistake of the program or its operator that does not stop the node. `message` describes the remedy.
 *
 * - `data_lost`: `node` lacks entries that it had acknowledged.
 * - `empty_voter`: this node has an empty log and was asked to vote in a cluster that already has entries.
 * - `history_conflict`: the log of the leader `node` contradicts entries that are committed on this node.
 * - `empty_snapshot`: a snapshot of 0 bytes was found.
 * - `unreadable_snapshot`: the store failed to verify the newest snapshot with `error`, so the node takes a new one.
 * - `callback_threw`: a callback of `propose` or `read` threw `error`.
 * - `slow_election`: the election timeout was too short for a new leader to be elected in the first attempts.
 * - `suspicious_option`: the state machine lacks `snapshot` or `restore`.
 */
export interface NodeWarning {
  readonly type: 'warning';
  readonly code:
    | 'data_lost'
    | 'empty_voter'
    | 'history_conflict'
    | 'empty_snapshot'
    | 'unreadable_snapshot'
    | 'callback_threw'
    | 'slow_election'
    | 'suspicious_option';
  readonly message: string;
  readonly node?: NodeId;
  readonly error?: Error;
}

/** The events that a node emits as they happen, for logs, metrics and visualizations. */
export type NodeEvent =
  | {
      readonly type: 'started';
      readonly term: Term;
      readonly votedFor: NodeId | null;
      readonly last: LogIndex;
      readonly snapshot: LogIndex;
    }
  | { readonly type: 'role'; readonly role: Role; readonly term: Term; readonly leader: NodeId | null }
  /** The vote is durable. */
  | { readonly type: 'voted'; readonly term: Term; readonly candidate: NodeId }
  | { readonly type: 'truncated'; readonly term: Term; readonly from: LogIndex; readonly through: LogIndex }
  | { readonly type: 'snapshot-taken'; readonly index: LogIndex; readonly term: Term }
  /**
   * No snapshot was taken at `index`, and the log keeps growing. If the disk was full, the node tries again in a
   * second. If the state machine's `snapshot()` failed, it tries again in a minute.
   */
  | { readonly type: 'snapshot-postponed'; readonly index: LogIndex; readonly error: Error }
  | { readonly type: 'snapshot-sent'; readonly to: NodeId; readonly index: LogIndex; readonly ok: boolean }
  | {
      readonly type: 'snapshot-installed';
      readonly from: NodeId;
      readonly index: LogIndex;
      readonly term: Term;
    }
  /** This configuration is in effect, though perhaps not committed, from `index` on. */
  | { readonly type: 'configuration'; readonly index: LogIndex; readonly configuration: Configuration }
  /** This node is no longer a member: a configuration without it is committed. */
  | { readonly type: 'removed'; readonly index: LogIndex }
  | { readonly type: 'transfer-started'; readonly to: NodeId }
  | { readonly type: 'transfer-ended' }
  /**
   * The node's progress and, on a leader, the progress of its peers. Emitted at most once per tick, and within two
   * heartbeat intervals of a change.
   */
  | {
      readonly type: 'progress';
      readonly commit: LogIndex;
      readonly applied: LogIndex;
      readonly last: LogIndex;
      readonly peers: readonly PeerStatus[];
    }
  /** The node received a message that no correct and up-to-date node sends. The message had no effect. */
  | { readonly type: 'ignored'; readonly from: NodeId; readonly reason: IgnoredReason }
  | NodeWarning
  /** This node has stopped permanently. The program should exit, or start a new node once the cause is fixed. */
  | { readonly type: 'failed'; readonly error: Error }
  | { readonly type: 'stopped' };

/** How a node is set up. All times are in milliseconds. */
export interface NodeOptions<Result> {
  readonly id: NodeId;
  /**
   * The cluster's initial voters. The list must be the same on each of these voters and at every start. It is ignored
   * once the membership has changed or a snapshot was taken, because the stored data then contains the members. A node
   * that will be added to an existing cluster starts with an empty list.
   */
  readonly voters: readonly NodeId[];
  /**
   * The addresses of these voters, in a form that the transports understand. Nodes that are added later learn them from
   * the log. Without this option, every transport must be given the addresses in another way.
   */
  readonly addresses?: Readonly<Record<string, string>>;
  readonly logStore: LogStore;
  readonly snapshotStore: SnapshotStore;
  readonly transport: Transport;
  readonly stateMachine: StateMachine<Result>;
  readonly clock: Clock;
  readonly random: Random;
  /**
   * Receives every event, beginning with `started`, whereas `subscribe` receives only later events. If there is no
   * listener at all, failures and warnings go to standard error.
   */
  readonly onEvent?: (event: NodeEvent) => void;
  /**
   * For a state machine whose state must not change while it is read in pieces. Called before each batch with the next
   * entries. Returns how many of them to apply, at least 1, or a promise. Nothing is applied until that promise
   * resolves.
   */
  readonly applyGate?: ((entries: readonly Entry[]) => number | Promise<void>) | undefined;
  /**
   * Called whenever the node wants to take a snapshot. The function must call `take` once, now or later, and resolve
   * when `take` has resolved.
   */
  readonly wrapSnapshot?: ((take: () => Promise<void>) => Promise<void>) | undefined;
  /**
   * For tests. Called once with the node's initial state. The function that it returns is called after every step of
   * the protocol, with the input, the effects and the new state. `StepModel` of `@seaworthy/core/testing` checks
   * whether Raft allows such a step.
   */
  readonly watchSteps?: (begin: NodeInspection) => StepWatch;
  /** The interval between a leader's heartbeats. Default 100. */
  readonly heartbeatMs?: number;
  /**
   * A follower campaigns after it has heard nothing for a random time between this value and twice this value. Each
   * election that ends without a leader doubles the wait, up to eight times this value. Default 500.
   */
  readonly electionTimeoutMs?: number;
  /** A snapshot is taken when this many entries were applied since the last one. Default 1,000,000. */
  readonly snapshotEveryEntries?: number;
  /**
   * A snapshot is also taken when this many bytes of commands were applied since the last snapshot. The default is
   * eight times the size of the last snapshot, clamped to between 64 and 128 MiB. However, it is never less than the
   * size of that snapshot, so snapshots at most roughly double the bytes written to disk. The default varies at random
   * by up to a quarter each time, so that members do not write their snapshots simultaneously.
   */
  readonly snapshotEveryBytes?: number;
  /**
   * How fast a snapshot is sent to one follower, in bytes per second. Default: as fast as the follower can receive it.
   */
  readonly snapshotBytesPerSecond?: number;
  /**
   * The number of entries that stay in the log although a snapshot covers them, for followers that lag a little.
   * Default 1,000.
   */
  readonly keepEntries?: number;
  /**
   * A leader keeps up to this many entries for a responsive follower that lags by more than `keepEntries`. Unless this
   * option is 0, a leader that has sent a snapshot also keeps all entries after that snapshot while the receiver
   * catches up. Default 10,000.
   */
  readonly keepEntriesForSlow?: number;
  /**
   * The approximate number of bytes of the log that are kept in memory. A follower that needs older entries gets them
   * from the store. Entries that are not yet committed and durable are kept in addition. Default 32 MiB, of which 4 MiB
   * are used as long as no follower lags.
   */
  readonly maxLogMemoryBytes?: number;
  /**
   * The maximum bytes of commands in one message to a follower. A longer command is sent in a message of its own.
   * Default 256 KiB.
   */
  readonly maxAppendBytes?: number;
  /** Proposals beyond this many bytes waiting for commit are refused with `busy`. Default 64 MiB. */
  readonly maxUncommittedBytes?: number;
  /**
   * Proposals are also refused with `busy` while more than this many bytes are committed but not yet applied on this
   * node. That includes proposals forwarded by followers. Default 64 MiB.
   */
  readonly maxUnappliedBytes?: number;
  /** A longer command is refused with `invalid_argument`. Default 8 MiB. */
  readonly maxCommandBytes?: number;
  /**
   * Whether a follower forwards proposals to the leader. Each proposal is forwarded at most once. The default is false,
   * and proposals on a follower then fail with `not_leader`.
   *
   * A forwarded proposal fails if its answer is lost, if the leader changes before the answer arrives, or if another
   * entry takes its place in the log. The code is `not_leader` if the command certainly did not run, and
   * `outcome_unknown` otherwise. At the latest, the proposal fails after two election timeouts without any leader.
   */
  readonly forwardProposals?: boolean;
  /**
   * Lets a leader answer reads without asking a majority, for as long as no other node can have been elected (thesis
   * §6.4.1). `maxClockDrift` is the fraction by which any node's monotonic clock may run faster or slower than real
   * time, such as 0.05. If a clock drifts more than that, reads can be stale. All nodes of a cluster must have the same
   * setting. Default: no leases.
   */
  readonly leases?: { readonly maxClockDrift: number };
  /**
   * What a leader does once it is no longer a member. It either asks its most up-to-date follower to campaign (the
   * default), or merely steps down.
   */
  readonly removedLeader?: 'hand-over' | 'step-down';
  /**
   * Whether a node with an empty log votes for a candidate that has entries. Such a node cannot distinguish its first
   * start from a lost disk. With false it abstains, which protects acknowledged writes. The price is that a voter whose
   * first start is late takes part in no election until a leader has reached it. Default true.
   */
  readonly voteWhenEmpty?: boolean;
  /**
   * An entry that this node knew to be committed before this start. Raft does not store the commit index. So without
   * this option, a restarted node lets a leader replace any entry after its snapshot, even if that leader was elected
   * with the vote of a node that had lost its disk. With this option, the node keeps its log up to this entry, and
   * reports a conflicting leader with the warning `history_conflict`. It also applies these entries without waiting for
   * a leader.
   */
  readonly committed?: LogPosition | undefined;
  /** What happens when a callback or a listener throws: a warning (the default), or the node fails. */
  readonly callbackErrors?: 'warn' | 'fail';
}
