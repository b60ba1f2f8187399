import type { PeerFacts, RaftNode, Transport } from '@seaworthy/core';

import { roleOfUnstarted } from './member-id.ts';
import { membersOf } from './member-reconciler.ts';
import { factsFrom, levelOf } from './peers.ts';

/**
 * The highest feature level that all members support. A member that has not reported its level counts as `unreported`.
 */
export function commonLevel(
  node: Pick<RaftNode<unknown>, 'id' | 'status'> | null,
  transport: Transport | null,
  newestLevel: number,
  unreported = 1,
  levelIn = (facts: PeerFacts): number => levelOf(factsFrom(facts)),
): number {
  if (node === null || transport === null) return 1;
  // The level of an unstarted member is checked when its node connects.
  const others = membersOf(node.status().configuration).filter(
    (id) => id !== node.id && roleOfUnstarted(id) === null,
  );
  const levels = others.map((id) => {
    const facts = transport.peerFacts(id);
    return facts === undefined ? unreported : levelIn(facts);
  });
  return Math.min(newestLevel, ...levels);
}
