import type { Leadership } from './leadership.ts';
import { isActive } from './replication.ts';
import type { RaftState } from './state.ts';
import {
  logIndex,
  type Configuration,
  type LogIndex,
  type LostEntries,
  type NodeId,
  type Role,
  type Term,
} from './types.ts';

/** What can be seen of a node from outside. */
export interface RaftView {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: Term;
  readonly votedFor: NodeId | null;
  readonly leader: NodeId | null;
  /**
   * The fraction of the election timeout that has passed. It is 0 just after hearing from the leader, and 1 when the
   * node stands for election.
   */
  readonly impatience: number;
  readonly commit: LogIndex;
  readonly last: LogIndex;
  readonly firstStored: LogIndex;
  readonly durable: LogIndex;
  readonly snapshot: LogIndex;
  /**
   * Set while this node is missing entries that it lost to disk damage. Such a node follows a leader, but does not
   * campaign.
   */
  readonly lost: LostEntries | null;
  /** The configuration in effect, whether committed or not, and its index in the log. */
  readonly configuration: Configuration;
  readonly configurationIndex: LogIndex;
  /** On a leader, the peer that is to take over, if any. */
  readonly transferTo: NodeId | null;
  /** The approximate size of the log entries in memory, in bytes. */
  readonly logMemoryBytes: number;
  /** On a leader, the bytes of commands that wait for their commit. */
  readonly uncommittedBytes: number;
  /** On a leader, all peers that it replicates to; otherwise empty. */
  readonly peers: readonly PeerView[];
}

/** What a leader knows of one other node. */
export interface PeerView {
  readonly id: NodeId;
  readonly match: LogIndex;
  readonly next: number;
  readonly state: 'probe' | 'replicate' | 'snapshot';
  /** Whether it answered within an election timeout. */
  readonly recentlyActive: boolean;
}

/** Builds the external view of a node's state. */
export function viewOf(state: RaftState): RaftView {
  const leadership = state.current.role === 'leader' ? state.current : null;
  return {
    id: state.id,
    role: state.current.role,
    term: state.term,
    votedFor: state.hardState.votedFor,
    leader: state.leader,
    impatience: state.impatience,
    commit: state.commit,
    last: state.log.last.index,
    firstStored: logIndex(state.log.base.index + 1),
    durable: state.durability.index,
    snapshot: state.snapshot?.index ?? logIndex(0),
    lost: state.lost,
    configuration: state.configuration,
    configurationIndex: state.configurationIndex,
    transferTo: leadership?.transfer?.to ?? null,
    logMemoryBytes: state.log.bytes,
    uncommittedBytes: leadership?.uncommittedBytes ?? 0,
    peers: leadership === null ? [] : peersOf(state, leadership),
  };
}

function peersOf(state: RaftState, { progress }: Leadership): PeerView[] {
  const peers: PeerView[] = [];
  for (const [id, peer] of progress) {
    const { match, next, state: sending } = peer;
    peers.push({ id, match, next, state: sending, recentlyActive: isActive(state, peer) });
  }
  return peers;
}
