import type { NodeId, NodeInspection } from '@seaworthy/core';

/** How far a node had come: its term, and the last entry of its log. */
export interface LogState {
  readonly term: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
}

/** What a peer has acknowledged to this node as its leader; undefined for nothing. */
export function acknowledgedBy(peer: NodeId, node: NodeInspection | undefined): LogState | undefined {
  const match = node?.view.peers.find(({ id }) => id === peer)?.match;
  if (node === undefined || match === undefined || match === 0) return undefined;
  return { term: node.view.term, lastIndex: match, lastTerm: node.termAt(match) ?? 0 };
}

/**
 * Whether a node that starts lacks what it acknowledged. The length of its log does not tell: an old copy may end with entries that
 * were replaced since, and the leader's next heartbeat would commit those. In a later term, another leader may have cut the log.
 */
export function lacks(own: LogState | undefined, acknowledged: LogState | undefined): boolean {
  if (own === undefined || acknowledged === undefined) return false;
  if (own.term !== acknowledged.term) return own.term < acknowledged.term;
  return own.lastIndex < acknowledged.lastIndex || own.lastTerm < acknowledged.lastTerm;
}

/** As a node tells it to its peers. */
export function formatLogState({ term, lastIndex, lastTerm }: LogState): string {
  return `${term} ${lastTerm}/${lastIndex}`;
}

export function parseLogState(text = ''): LogState | undefined {
  const found = /^(\d+) (\d+)\/(\d+)$/.exec(text);
  if (found === null) return undefined;
  return { term: Number(found[1]), lastTerm: Number(found[2]), lastIndex: Number(found[3]) };
}

/** Up to where a peer is known to have had what is committed; only a leader knows. */
export function committedOn(peer: NodeId, node: NodeInspection | undefined): number {
  return Math.min(acknowledgedBy(peer, node)?.lastIndex ?? 0, node?.view.commit ?? 0);
}
