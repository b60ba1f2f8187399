import type { NodeId, NodeInspection } from '@seaworthy/core';

/** A node's term and the last entry of its log. */
export interface LogState {
  readonly term: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
}

/** The log state that a peer has acknowledged to this node as its leader; undefined if none. */
export function acknowledgedBy(peer: NodeId, node: NodeInspection | undefined): LogState | undefined {
  const match = node?.view.peers.find(({ id }) => id === peer)?.match;
  if (node === undefined || match === undefined || match === 0) return undefined;
  return { term: node.view.term, lastIndex: match, lastTerm: node.termAt(match) ?? 0 };
}

/**
 * Whether a starting node has lost entries that it acknowledged. The length of its log is not enough to decide this. An
 * old copy may be long enough but end with entries that have since been replaced, and the leader's next heartbeat would
 * commit those entries. Conversely, if the node is in a later term, another leader may have truncated its log
 * legitimately.
 */
export function lacks(own: LogState | undefined, acknowledged: LogState | undefined): boolean {
  if (own === undefined || acknowledged === undefined) return false;
  if (own.term !== acknowledged.term) return own.term < acknowledged.term;
  return own.lastIndex < acknowledged.lastIndex || own.lastTerm < acknowledged.lastTerm;
}

/** The form in which a node sends its log state to peers. */
export function formatLogState({ term, lastIndex, lastTerm }: LogState): string {
  return `${term} ${lastTerm}/${lastIndex}`;
}

export function parseLogState(text = ''): LogState | undefined {
  const found = /^(\d+) (\d+)\/(\d+)$/.exec(text);
  if (found === null) return undefined;
  return { term: Number(found[1]), lastTerm: Number(found[2]), lastIndex: Number(found[3]) };
}

/** The highest committed index that a peer is known to have stored; only a leader knows it. */
export function committedOn(peer: NodeId, node: NodeInspection | undefined): number {
  return Math.min(acknowledgedBy(peer, node)?.lastIndex ?? 0, node?.view.commit ?? 0);
}
