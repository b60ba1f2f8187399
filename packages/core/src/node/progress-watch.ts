import type { RaftView } from '../raft/raft.ts';
import type { LogIndex } from '../raft/types.ts';
import type { NodeEvent, PeerStatus } from './types.ts';

type Progress = NodeEvent & { readonly type: 'progress' };

/** Detects changes in a node's progress between two calls of `look`. */
export class ProgressWatch {
  #seen: Progress | null = null;

  /** Returns an event if the progress has changed since the last call, and otherwise null. */
  look(view: RaftView, applied: LogIndex): NodeEvent | null {
    if (this.#seen !== null && isAsBefore(this.#seen, view, applied)) return null;
    const { commit, last } = view;
    const peers = view.peers.map(({ id, match, state, recentlyActive }): PeerStatus => {
      return { id, match, state, recentlyActive };
    });
    this.#seen = { type: 'progress', commit, applied, last, peers };
    return this.#seen;
  }
}

function isAsBefore(seen: Progress, { commit, last, peers }: RaftView, applied: LogIndex): boolean {
  const isSame = seen.commit === commit && seen.applied === applied && seen.last === last;
  return (
    isSame &&
    seen.peers.length === peers.length &&
    seen.peers.every((peer, at) => isSamePeer(peer, peers[at]))
  );
}

function isSamePeer(one: PeerStatus, other: PeerStatus | undefined): boolean {
  return (
    one.id === other?.id &&
    one.match === other.match &&
    one.state === other.state &&
    one.recentlyActive === other.recentlyActive
  );
}
