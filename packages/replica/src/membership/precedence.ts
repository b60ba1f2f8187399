import { nameOf, started } from './member-id.ts';
import type { MemberIdentity } from './member-record.ts';
import type { PeerInfo } from './peer-requests.ts';

/**
 * Whether the node's cluster was formed by nodes that found no data, and not by an operator's `restore` or `recover`.
 * Such a cluster may exist only because disks were lost. Only its founders have their plain names as their ids.
 */
export function beganUnattended({ place, members }: PeerInfo): boolean {
  const ids = [...(place === null ? [] : [place.id]), ...Object.keys(members?.addresses ?? {})];
  return ids.some((id) => nameOf(id) === id);
}

/**
 * Whether a node with data must give way to `other`, which its flags name, but which belongs to a different cluster.
 * `members` are the members of its own cluster.
 */
export function givesWay(own: MemberIdentity, members: readonly string[], other: PeerInfo): boolean {
  // An operator made that cluster from data, to replace an older one.
  if (!beganUnattended(other)) return true;
  if (started(members).length > 1) return false;
  // The cluster that this node's cluster was made to replace may still be running.
  if (own.succeeds !== undefined) return other.place?.identity === own.succeeds.identity;
  if (own.replaces !== null) return started(Object.keys(other.members?.addresses ?? {})).length > 1;
  // If this node has never known another node, then it is the flags that are new, and not the other cluster.
  return own.names.length < 2;
}
