import type { RaftNode, Transport } from '@seaworthy/core';

import { roleOfUnstarted } from './member-id.ts';
import { membersOf } from './member-reconciler.ts';
import { factsFrom, levelOf } from './peers.ts';

/** The highest feature level that all members have reported. */
export function commonLevel(
  node: Pick<RaftNode<unknown>, 'id' | 'status'> | null,
  transport: Transport | null,
  newestLevel: number,
): number {
  if (node === null || transport === null) return 1;
  // The level of an unstarted member is checked when its node connects.
  const others = membersOf(node.status().configuration).filter(
    (id) => id !== node.id && roleOfUnstarted(id) === null,
  );
  return Math.min(newestLevel, ...others.map((id) => levelOf(factsFrom(transport.peerFacts(id)))));
}
