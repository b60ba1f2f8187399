import type { Observation } from '../plan.ts';
import { ViolationError } from '../world/world.ts';
import type { ObservedLog } from './observed-log.ts';

/** What was last seen of a node, running or not. */
export interface ObservedNode {
  readonly observation: Observation;
  readonly log: ObservedLog;
}

/** The latest observation of every node, by id. */
export type ObservedNodes = ReadonlyMap<string, ObservedNode>;

/**
 * Whether a node is unchanged since its last observation. In that case `observe` has returned the same object. Only the
 * last log entry needs comparing, because logs with the same last entry are identical.
 */
export function isUnchanged({ observation, log }: ObservedNode, now: Observation): boolean {
  return observation === now && log.at(now.last) === now.termAt(now.last);
}

/** Whether a node led the same term in two observations of one incarnation. */
export function staysLeader(last: ObservedNode | null, now: Observation): last is ObservedNode {
  return now.role === 'leader' && last?.observation.role === 'leader' && last.observation.term === now.term;
}

/** The checked properties, by the name that a violation reports. */
type SafetyProperty =
  /** A term has at most one leader. */
  | 'election-safety'
  /** No node votes twice in a term, also across restarts. */
  | 'vote-once'
  /** A leader has durable votes of a majority; in a joint configuration, of both majorities. */
  | 'elected-by-quorum'
  /** A leader only appends to its log. */
  | 'leader-append-only'
  /** If two logs contain the same entry, all entries before it are equal. */
  | 'log-matching'
  /** Terms never decrease within a log, and never exceed the current term of the node. */
  | 'log-terms'
  /** A leader has all entries that were committed in earlier terms. */
  | 'leader-completeness'
  /** All nodes commit the same entry at an index. */
  | 'state-machine-safety'
  /** A leader only counts replicas for entries of its own term (figure 8 of the Raft paper). */
  | 'current-term-commit'
  /** Committed entries are durable on a majority; in a joint configuration, on both majorities. */
  | 'committed-on-quorum'
  /** An entry that is committed and durable on a node stays there. */
  | 'committed-durable'
  /** Two disjoint majorities never exist; one change at a time; the latest configuration in the log is used. */
  | 'configuration-safety'
  /** A leader steps down after its removal from the voters was committed. */
  | 'leader-is-member'
  /** Snapshot ≤ applied ≤ committed ≤ last, durable ≤ last, and there is no gap between snapshot and log. */
  | 'state-order'
  /** The term of a node never decreases, also across restarts. */
  | 'monotonic-term'
  /** The commit index never decreases while a process runs. */
  | 'monotonic-commit'
  /** The applied index never decreases while a process runs. */
  | 'monotonic-applied'
  /** A snapshot is never replaced by an older one, also across restarts. */
  | 'monotonic-snapshot'
  /** A node with an older disk only participates if a majority has all committed entries. */
  | 'still-held'
  /** A new member becomes a voter only after it has the log as of its addition. */
  | 'newcomers-caught-up'
  /** Nodes never split into separate clusters, whatever happens to their disks. */
  | 'one-birth';

export function assertProperty(condition: boolean, property: string, message: () => string): void {
  if (!condition) throw new ViolationError(property, message());
}

export function assertSafety(condition: boolean, property: SafetyProperty, message: () => string): void {
  assertProperty(condition, property, message);
}
