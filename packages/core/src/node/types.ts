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

/** What became of a proposed command. `result` is what the state machine answered. */
export type ProposalOutcome<Result> =
  | { readonly ok: true; readonly index: LogIndex; readonly result: Result }
  | { readonly ok: false; readonly error: RaftError };

/** What became of a linearizable read: once `ok`, the local state machine may be read. */
export type ReadOutcome =
  { readonly ok: true; readonly applied: LogIndex } | { readonly ok: false; readonly error: RaftError };

/** How far one follower's log is known to agree with the leader's. */
export interface PeerStatus {
  readonly id: NodeId;
  readonly match: LogIndex;
  readonly state: 'probe' | 'replicate' | 'snapshot';
  readonly recentlyActive: boolean;
}

/** A node at a glance. `snapshot <= applied <= commit <= last` always holds. One that has stopped or failed is a follower without a leader. */
export interface NodeStatus {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: Term;
  readonly leader: NodeId | null;
  readonly snapshot: LogIndex;
  readonly applied: LogIndex;
  readonly commit: LogIndex;
  readonly last: LogIndex;
  /** Set while entries are missing that this node lost to damage: it follows, but does not campaign. */
  readonly lost: LostEntries | null;
  /** The voters and learners in effect; see `configuration` for the whole of it. */
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly configuration: Configuration;
  /** On the leader, every other member; otherwise empty. */
  readonly peers: readonly PeerStatus[];
}

/** Everything that can be seen of a node, for checks and pictures. */
export interface NodeInspection {
  readonly view: RaftView;
  readonly applied: LogIndex;
  /** The term of the entry at `index`, as far as it is in the log. */
  termAt(index: LogIndex): Term | undefined;
}

/** Hears of a step of the protocol. */
export type StepWatch = (input: Input, effects: readonly Effect[], view: RaftView) => void;

/**
 * A mistake of the program or its operator, after which the node goes on. `message` names the remedy.
 *
 * - `data_lost`: `node` lacks entries that it had acknowledged.
 * - `empty_voter`: this node has an empty log and was asked to vote in a cluster with a history.
 * - `history_conflict`: the leader `node` contradicts what is committed here.
 * - `empty_snapshot`: a snapshot of 0 bytes was found.
 * - `unreadable_snapshot`: the store failed to verify the newest snapshot with `error`, so the node takes a new one.
 * - `callback_threw`: a callback of `propose` or `read` threw `error`.
 * - `slow_election`: the election timeout was too short to replace a leader at the first attempts.
 * - `suspicious_option`: an option seems misspelt, or the state machine lacks `snapshot` or `restore`.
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

/** What happens on a node, as it happens; for logs, metrics and pictures. */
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
   * No snapshot was made at `index`: there was no room for it, and another is tried in a second; or the state machine failed to
   * give its state, and is asked again in a minute. The log keeps growing meanwhile.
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
  /** This node is no member any more: a configuration without it is committed. */
  | { readonly type: 'removed'; readonly index: LogIndex }
  | { readonly type: 'transfer-started'; readonly to: NodeId }
  | { readonly type: 'transfer-ended' }
  /** How far things have come, on a leader its peers' as well; at most once a tick, within two heartbeat intervals of a change. */
  | {
      readonly type: 'progress';
      readonly commit: LogIndex;
      readonly applied: LogIndex;
      readonly last: LogIndex;
      readonly peers: readonly PeerStatus[];
    }
  /** Something came in that no honest and up-to-date node sends; it changed nothing. */
  | { readonly type: 'ignored'; readonly from: NodeId; readonly reason: IgnoredReason }
  | NodeWarning
  /** This node has stopped for good. The program that runs it ends the process, or starts it anew once the cause is mended. */
  | { readonly type: 'failed'; readonly error: Error }
  | { readonly type: 'stopped' };

/** How a node is set up. All times are in milliseconds. */
export interface NodeOptions<Result> {
  readonly id: NodeId;
  /**
   * The voters that the cluster begins with, the same on each of them and at every start. Once the members were changed or a
   * snapshot was taken, what is stored names them, and these are not looked at. A node that is to be added to a cluster begins
   * with an empty list.
   */
  readonly voters: readonly NodeId[];
  /**
   * Where these voters listen, in words that the transports understand. Nodes that are added later learn it from the log;
   * without it, they must be told otherwise. Default: the transports know.
   */
  readonly addresses?: Readonly<Record<string, string>>;
  readonly logStore: LogStore;
  readonly snapshotStore: SnapshotStore;
  readonly transport: Transport;
  readonly stateMachine: StateMachine<Result>;
  readonly clock: Clock;
  readonly random: Random;
  /** Hears every event from the very first, `started`, on; `subscribe` only what comes later. Without any listener, failures and warnings go to standard error. */
  readonly onEvent?: (event: NodeEvent) => void;
  /**
   * For a state machine whose state must stand still while it is read in pieces. Called before each batch with the entries
   * that are next. Returns how many of them to apply, from 1, or a promise until which nothing is applied.
   */
  readonly applyGate?: ((entries: readonly Entry[]) => number | Promise<void>) | undefined;
  /** Called for each snapshot that the node wants. It calls `take` once, now or later, and resolves when that has. */
  readonly wrapSnapshot?: ((take: () => Promise<void>) => Promise<void>) | undefined;
  /**
   * For tests: called with the node as it begins, and again, what it returns, after every step of the protocol: with what came in,
   * what is to be done and what the node is then. `StepModel` of `@seaworthy/core/testing` tells whether Raft has such a step.
   */
  readonly watchSteps?: (begin: NodeInspection) => StepWatch;
  /** Between two heartbeats of a leader. Default 100. */
  readonly heartbeatMs?: number;
  /**
   * A follower that hears nothing for this long, up to twice as long by chance, campaigns. Each election that ends without a
   * leader doubles the wait, up to eight times this value. Default 500.
   */
  readonly electionTimeoutMs?: number;
  /** A snapshot is taken when this many entries were applied since the last one. Default 1,000,000. */
  readonly snapshotEveryEntries?: number;
  /**
   * A snapshot is also taken when this many bytes of commands were applied since the last one. Default: eight times the bytes of
   * the last one, from 64 to 128 MiB; or as many as it has where that is more, so that snapshots about double what is written at
   * most. A quarter more or less by chance each time, so that members do not write theirs together.
   */
  readonly snapshotEveryBytes?: number;
  /** How fast a snapshot is sent to one follower, in bytes per second. Default: as fast as it takes it. */
  readonly snapshotBytesPerSecond?: number;
  /** How many entries stay in the log behind a snapshot, for followers that are a little late. Default 1,000. */
  readonly keepEntries?: number;
  /**
   * A leader keeps up to this many for a follower that answers and is later than that. Unless this is 0, it also keeps all
   * that follow a snapshot which it has sent, while the receiver catches up. Default 10,000.
   */
  readonly keepEntriesForSlow?: number;
  /**
   * Bytes of the log that are kept in memory, about; a follower that needs older entries gets them from the store. What is not
   * committed and durable yet comes on top. Default 32 MiB, of which 4 MiB are used as long as no follower is behind.
   */
  readonly maxLogMemoryBytes?: number;
  /** Bytes of commands in one message to a follower; a single longer command still travels, alone. Default 256 KiB. */
  readonly maxAppendBytes?: number;
  /** Proposals beyond this many bytes waiting for commit are refused with `busy`. Default 64 MiB. */
  readonly maxUncommittedBytes?: number;
  /** So are proposals, passed on by followers or not, while more bytes are committed and not applied here. Default 64 MiB. */
  readonly maxUnappliedBytes?: number;
  /** A longer command is refused with `invalid_argument`. Default 8 MiB. */
  readonly maxCommandBytes?: number;
  /**
   * Whether a follower passes proposals on to the leader, each at most once. Default false: they fail with `not_leader`. One
   * that was passed on and whose answer, leader or place in the log is lost fails with `not_leader` where it certainly was
   * not executed, and with `outcome_unknown` otherwise: at the latest after two election timeouts without any leader.
   */
  readonly forwardProposals?: boolean;
  /**
   * Lets a leader answer reads without asking a majority, for as long as no other node can have been elected (thesis §6.4.1).
   * `maxClockDrift` is how much faster or slower than real time any node's monotonic clock may run, such as 0.05; reads
   * are stale if a clock does worse. All nodes of a cluster must have the same setting. Default: no leases.
   */
  readonly leases?: { readonly maxClockDrift: number };
  /** What a leader does once it is no longer a member: make its best follower campaign (the default), or merely stop. */
  readonly removedLeader?: 'hand-over' | 'step-down';
  /**
   * Whether a node with an empty log votes for a candidate that has entries. It cannot tell its first start from a lost disk.
   * With false it abstains, which protects acknowledged writes; but a voter that starts late for the first time then helps in no
   * election before a leader has reached it. Default true.
   */
  readonly voteWhenEmpty?: boolean;
  /**
   * An entry that this node knew to be committed before this start. Raft stores no commit index, so without it a restarted node
   * lets a leader replace any entry after its snapshot, even one that was elected with the vote of a lost disk. With it, the node
   * keeps its log up to there, and warns with `history_conflict`. It also applies these entries without waiting for a leader.
   */
  readonly committed?: LogPosition | undefined;
  /** What follows when a callback or a listener throws: a warning (the default), or the node fails. */
  readonly callbackErrors?: 'warn' | 'fail';
}
