import type { NodeId, NodeInspection, PeerFacts } from '@seaworthy/core';

import { acknowledgedBy, committedOn, lacks, parseLogState } from './acknowledged.ts';
import { parseIncarnations } from './incarnation-history.ts';
import type { MemberRecordStore } from './member-record-store.ts';
import { factsFrom, levelOf, type PeerRejection } from './peers.ts';
import { releaseTooOld } from './refusals.ts';

/** The node that receives the handshake. */
interface Judge {
  readonly record: MemberRecordStore;
  /** The feature level of its cluster. */
  readonly level: number;
  /** Undefined before Raft runs. */
  readonly inspect: () => NodeInspection | undefined;
}

/** Rejects a peer that belongs to another cluster, runs too old a release, or has lost data. */
export function judgePeer(
  peer: NodeId,
  facts: PeerFacts,
  { record, level, inspect }: Judge,
): PeerRejection | null {
  const { identity, starts, reached = Infinity, standing: logState } = factsFrom(facts);
  const own = record.memberIdentity?.identity;
  // A peer without an identity is waiting for a program to add it, and is accepted.
  if (own !== undefined && identity !== undefined && identity !== own)
    return {
      code: 'wrong_cluster',
      message: `${peer} belongs to a different cluster with the same name`,
    };
  // The peer would skip log entries that it cannot read.
  if (levelOf(factsFrom(facts)) < level)
    return {
      code: 'wrong_cluster',
      message: releaseTooOld(peer),
    };
  const incarnations = starts === undefined ? null : parseIncarnations(starts);
  if (incarnations === null) return null;
  const isNewIncarnation = record.isNewIncarnation(peer, incarnations);
  const node = isNewIncarnation ? inspect() : undefined;
  const holdsAll =
    Number(reached) >= committedOn(peer, node) && !lacks(parseLogState(logState), acknowledgedBy(peer, node));
  if (holdsAll && record.recognises(peer, incarnations)) return null;
  return { code: 'outdated', message: `${peer} has lost data that it had before` };
}
