import { membersOf } from '../raft/configuration.ts';
import type { RaftView } from '../raft/raft.ts';
import type { Configuration, NodeId } from '../raft/types.ts';

/** All members except `id`, each with its address if the configuration has one. */
export function peersOf(id: NodeId, configuration: Configuration): Map<NodeId, string | null> {
  const { addresses } = configuration;
  const others = membersOf(configuration).filter((member) => member !== id);
  const addressOf = (peer: NodeId): string | null =>
    Object.hasOwn(addresses, peer) ? (addresses[peer] ?? null) : null;
  return new Map(others.map((peer) => [peer, addressOf(peer)]));
}

/** The responsive voter that has the most of the leader's log. */
export function mostAdvancedVoter({ peers, configuration }: RaftView): NodeId | undefined {
  const heirs = peers.filter((peer) => peer.recentlyActive && configuration.voters.includes(peer.id));
  return heirs.sort((a, b) => b.match - a.match)[0]?.id;
}
