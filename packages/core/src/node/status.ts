import type { RaftView } from '../raft/raft.ts';
import type { LogIndex } from '../raft/types.ts';
import type { NodeStatus } from './types.ts';

/** Builds a node's status. */
export function statusOf(view: RaftView, applied: LogIndex, hasEnded: boolean): NodeStatus {
  const { id, term, commit, last, lost, peers, configuration } = view;
  const { voters, learners } = configuration;
  // While a received snapshot is being restored, the state is still the one that was applied before.
  const snapshot = view.snapshot > applied ? applied : view.snapshot;
  // A node that has ended is reported as a follower without a leader, whatever its last role was.
  const { role, leader } = hasEnded ? ({ role: 'follower', leader: null } as const) : view;
  return {
    id,
    role,
    term,
    leader,
    snapshot,
    applied,
    commit,
    last,
    lost,
    voters,
    learners,
    configuration,
    peers,
  };
}
