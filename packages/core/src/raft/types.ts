declare const brand: unique symbol;

/**
 * A period with at most one leader (Raft §5.1). A term is a whole number that is 0 before the first election and never
 * decreases.
 */
export type Term = number & { readonly [brand]: 'Term' };

/** A position in the replicated log, as a whole number. The first entry has index 1, and 0 means "before the log". */
export type LogIndex = number & { readonly [brand]: 'LogIndex' };

/** The name of a node, unique within its cluster. */
export type NodeId = string & { readonly [brand]: 'NodeId' };

/** Asserts that `value` is a whole number that a {@link Term} can hold. */
export function term(value: number): Term {
  if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not a term: ${value}`);
  return value as Term;
}

/** Asserts that `value` is a whole number that a {@link LogIndex} can hold. */
export function logIndex(value: number): LogIndex {
  if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`not a log index: ${value}`);
  return value as LogIndex;
}

const NODE_ID = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;

/** Says whether `value` may name a node: 1 to 63 letters, digits, dots, underscores and hyphens, a letter or digit first. */
export function isNodeId(value: string): value is NodeId {
  return typeof value === 'string' && NODE_ID.test(value);
}

/** Asserts that `value` may name a node; see {@link isNodeId}. */
export function nodeId(value: string): NodeId {
  if (!isNodeId(value)) throw new RangeError(`not a node id: ${JSON.stringify(value)}`);
  return value;
}

/** The index and term of one entry; two logs that share a position share everything before it (Raft §5.3). */
export interface LogPosition {
  readonly index: LogIndex;
  readonly term: Term;
}

/**
 * Consecutive entries of one term. The run starts at `first`, and ends just before the next run. The last run ends with
 * the last entry that the runs describe.
 */
export interface TermRun {
  readonly first: LogIndex;
  readonly term: Term;
}

/** The entries right after a log's base that a store holds but did not load, and what is known about them. */
export interface OmittedEntries {
  readonly through: LogIndex;
  /** In ascending order. The first run begins at the entry after the base. */
  readonly terms: readonly TermRun[];
  /**
   * The omitted entries that hold a configuration. Without this list, a node loads all entries after its snapshot at
   * once.
   */
  readonly configurations?: readonly Entry[];
}

/** What a node with a damaged log has lost. */
export interface LostEntries {
  /** Entries that the node acknowledged in this and earlier terms may be missing at the end of its log. */
  readonly term: Term;
  /** The position at which the node's log ended before the damage; null if that is unknown. */
  readonly last: LogPosition | null;
}

/**
 * What an entry is for. `noop` opens a leader's term (Raft §5.4.2, thesis §6.4), `command` is for the state
 * machine, `configuration` is a {@link Configuration}.
 */
export type EntryKind = 'noop' | 'command' | 'configuration';

/** One entry of the replicated log. `data` is never changed once an entry exists; it is passed on as a view. */
export interface Entry extends LogPosition {
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/** What a node must remember across restarts besides its log (Raft figure 2, "persistent state"). */
export interface HardState {
  readonly term: Term;
  /** The candidate that got this node's vote in `term`. */
  readonly votedFor: NodeId | null;
}

/**
 * The members of a cluster. `voters` take part in elections and commits, and `learners` only receive the log (thesis
 * §4.2.1). No node is in both lists.
 */
export interface Membership {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
}

/**
 * The members of a cluster, and the stage of any membership change in progress (thesis §4.3). A configuration is in
 * effect from the moment its entry is in the log.
 *
 * - At rest: `outgoing` is empty and `target` is null.
 * - Waiting: `target` is the requested membership. Its new voters are learners until they have caught up.
 * - Joint: decisions need a majority of `voters` and a majority of `outgoing`, the outgoing voters. A learner may still
 *   be among `outgoing`, and stops voting when the joint configuration ends.
 */
export interface Configuration extends Membership {
  readonly outgoing: readonly NodeId[];
  readonly target: Membership | null;
  /**
   * The members' addresses, which a transport prefers to any others that it was given. Not every member needs to have
   * one.
   */
  readonly addresses: Readonly<Record<string, string>>;
}

/** Describes a snapshot, which holds the state after applying every entry up to and including this position. */
export interface SnapshotMeta extends LogPosition {
  /**
   * Identifies the exact bytes of the snapshot. Two nodes' snapshots of the same position need not have the same bytes.
   * See {@link isSnapshotId}.
   */
  readonly id: string;
  /** The configuration in effect at this position. */
  readonly configuration: Configuration;
}

const SNAPSHOT_ID = /^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/;

/** Says whether `value` may name a snapshot: 1 to 128 letters, digits, dots, underscores and hyphens, a letter or digit first. */
export function isSnapshotId(value: string): boolean {
  return SNAPSHOT_ID.test(value);
}

/** A node's current role (Raft figure 4; `pre-candidate` from thesis §9.6). */
export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';
