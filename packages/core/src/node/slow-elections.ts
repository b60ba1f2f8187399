import type { Raft } from '../raft/raft.ts';
import type { NodeWarning } from './types.ts';

/** Returns the function to call after each change of role. It warns once for each slow election. */
export function watchSlowElections(
  raft: Raft,
  electionMs: number,
  warn: (warning: NodeWarning) => void,
): () => void {
  let reported = 0;
  return () => {
    if (raft.slowElections === reported) return;
    reported = raft.slowElections;
    const message =
      `electing a leader takes longer than the election timeout of ${electionMs} ms. ` +
      'Raise electionTimeoutMs on all nodes, to at least four times their longest round trip, and well above their longest disk sync';
    warn({ type: 'warning', code: 'slow_election', message });
  };
}
