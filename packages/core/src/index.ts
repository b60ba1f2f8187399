/**
 * Raft as a library.
 *
 * @packageDocumentation
 */
export { RaftError, type RaftErrorCode } from './errors.ts';
export type { RaftNode } from './node/raft-node.ts';
export { startNode } from './node/start-node.ts';
export type { NodeMetrics } from './node/metrics.ts';
export type {
  NodeEvent,
  NodeInspection,
  NodeOptions,
  NodeStatus,
  NodeWarning,
  PeerStatus,
  ProposalOutcome,
  ReadOutcome,
  StepWatch,
} from './node/types.ts';
export type * from './ports/index.ts';
export type { Effect, IgnoredReason } from './raft/effect.ts';
export type { Input } from './raft/input.ts';
export type { MembershipChange } from './raft/membership-change.ts';
export type * from './raft/message.ts';
export type { PeerView, RaftView } from './raft/view.ts';
export {
  logIndex,
  nodeId,
  term,
  type Configuration,
  type Entry,
  type EntryKind,
  type HardState,
  type LogIndex,
  type LogPosition,
  type LostEntries,
  type OmittedEntries,
  type Membership,
  type NodeId,
  type Role,
  type SnapshotMeta,
  type Term,
  type TermRun,
} from './raft/types.ts';
export { InvariantError } from './raft/invariant.ts';
export { systemClock } from './system/clock.ts';
export { systemRandom } from './system/random.ts';
