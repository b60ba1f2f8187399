import { nodeId, type Configuration, type NodeId } from '@seaworthy/core';

import type { MemberFacts } from './peers.ts';
import { nameOf, roleOfUnstarted } from './member-id.ts';

/** One member, as its leader sees it. */
export interface MemberStatus {
  readonly id: string;
  /** Empty until the member's node has been started. */
  readonly name: string;
  /** A `leaving` member still votes, until the change that removes it is complete. */
  readonly role: 'voter' | 'learner' | 'leaving';
  readonly leader: boolean;
  readonly peerAddress: string | null;
  readonly clientUrl: string | null;
  /** Whether it answered the leader within an election timeout. */
  readonly active: boolean;
  /** The last index at which its log is known to match the leader's. */
  readonly match: number | null;
  /** The last index of the leader's log. */
  readonly last: number;
}

export interface MemberList {
  readonly cluster: string;
  readonly identity: string;
  readonly leader: string | null;
  readonly members: readonly MemberStatus[];
}

/** The part of a node's status from which the list of members is built. */
export interface LeaderView {
  readonly id: NodeId;
  readonly last: number;
  readonly configuration: Configuration;
  readonly peers: readonly {
    readonly id: NodeId;
    readonly match: number;
    readonly recentlyActive: boolean;
  }[];
}

/** `leader` is null if the view is a follower's, which does not know its peers' progress. */
export function listMembers(
  view: LeaderView,
  leader: NodeId | null,
  factsOf: (member: NodeId) => Partial<MemberFacts>,
  addressOf: (member: NodeId) => string | null,
): readonly MemberStatus[] {
  const { voters, learners, outgoing } = view.configuration;
  const leaving = outgoing.filter((id) => !voters.includes(id) && !learners.includes(id));
  const status = (id: NodeId, role: MemberStatus['role']): MemberStatus => {
    const isSelf = id === view.id;
    const peer = view.peers.find((candidate) => candidate.id === id);
    return {
      id,
      name: roleOfUnstarted(id) === null ? nameOf(id) : '',
      role,
      leader: id === leader,
      peerAddress: addressOf(id),
      clientUrl: factsOf(id).clientUrl ?? null,
      active: isSelf || peer?.recentlyActive === true,
      match: isSelf ? view.last : (peer?.match ?? null),
      last: view.last,
    };
  };
  return [
    ...voters.map((id) => status(id, 'voter')),
    ...learners.map((id) => status(id, 'learner')),
    ...leaving.map((id) => status(id, 'leaving')),
  ];
}

/** Finds a member by its id, or by its name if exactly one member has that name. */
export function findMember(ids: readonly NodeId[], wanted: string): NodeId | null {
  if (ids.some((id) => id === wanted)) return nodeId(wanted);
  const named = ids.filter((id) => nameOf(id) === wanted);
  return named.length === 1 ? (named[0] ?? null) : null;
}
