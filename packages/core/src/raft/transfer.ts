import type { Leadership } from './leadership.ts';
import type { Progress } from './progress.ts';
import { isActive, replicate } from './replication.ts';
import type { RaftState } from './state.ts';
import { logIndex, type NodeId } from './types.ts';

/**
 * Begins a leadership transfer (thesis §3.10). The leader refuses new proposals, brings `to` up to date, and then asks
 * it to campaign.
 */
export function transfer(state: RaftState, leadership: Leadership, to: NodeId): void {
  if (leadership.transfer?.to === to) return;
  if (leadership.transfer !== null) endTransfer(state, leadership);
  const progress = leadership.progress.get(to);
  if (progress === undefined || !mayLead(state, to)) {
    state.out.push({ type: 'transfer-ended' });
    return;
  }
  leadership.transfer = { to, ticks: 0 };
  replicate(state, leadership, to, progress);
  continueTransfer(state, leadership, to, progress);
}

/** A voter that is being removed may not lead, because it would have to step down at once. */
function mayLead({ configuration }: RaftState, id: NodeId): boolean {
  return configuration.voters.includes(id);
}

/** Makes `peer` campaign if it is to take over and holds everything that this leader holds. */
export function continueTransfer(
  state: RaftState,
  leadership: Leadership,
  peer: NodeId,
  progress: Progress,
): void {
  if (leadership.transfer?.to === peer && progress.match === state.log.last.index)
    askToCampaign(state, leadership, peer, progress);
}

function askToCampaign(state: RaftState, leadership: Leadership, peer: NodeId, progress: Progress): void {
  // The lease ends, because the resulting election does not wait for an election timeout. It can start whenever the
  // message arrives, however late.
  leadership.lease?.fence();
  const index = logIndex(progress.match);
  const last = { index, term: state.log.termAt(index) ?? state.term };
  state.out.send(peer, { type: 'timeout-now', term: state.term, last });
}

export function tickTransfer(state: RaftState, leadership: Leadership): void {
  const { transfer: underWay } = leadership;
  if (underWay !== null && ++underWay.ticks >= state.config.electionTicks) endTransfer(state, leadership);
}

export function endTransfer(state: RaftState, leadership: Leadership): void {
  if (leadership.transfer === null) return;
  leadership.transfer = null;
  state.out.push({ type: 'transfer-ended' });
}

/** Asks the most up-to-date responsive voter to campaign, without waiting for the result. */
export function handOver(state: RaftState, leadership: Leadership): void {
  // A peer that does not hold the newest configuration may not know that it is a voter.
  const heirs = [...leadership.progress].filter(
    ([peer, progress]) =>
      mayLead(state, peer) && isActive(state, progress) && progress.match >= state.configurationIndex,
  );
  const [best] = heirs.sort(([, a], [, b]) => b.match - a.match);
  if (best !== undefined && best[1].match > 0) askToCampaign(state, leadership, ...best);
}
