import { logIndex, nodeId, term, type NodeStatus } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';

/** The status of `n1`, which leads a cluster of its own. */
export function leaderStatus(): NodeStatus {
  const [id, at] = [nodeId('n1'), logIndex(0)];
  return {
    id,
    role: 'leader',
    term: term(1),
    leader: id,
    snapshot: at,
    applied: at,
    commit: at,
    last: at,
    lost: null,
    voters: [id],
    learners: [],
    configuration: configuration([id]),
    peers: [],
  };
}
