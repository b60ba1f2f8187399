import type { RaftView } from '@seaworthy/core';

import type { SimulatedNode } from './simulated-node.ts';

/** The phases of the protocol that a fault can strike in, the rarest first. */
export const PHASES = ['repair', 'joint', 'transfer', 'snapshot', 'election', 'catching up', 'calm'] as const;

export type Phase = (typeof PHASES)[number];

/** The rarest phase that the cluster is in now. */
export function phaseOf(nodes: readonly SimulatedNode[]): Phase {
  const views = nodes.flatMap((node) => node.process?.node?.inspect().view ?? []);
  const leader = views.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term)[0];
  if (views.some(({ lost }) => lost !== null)) return 'repair';
  if (leader === undefined || views.some(({ role }) => role === 'candidate')) return 'election';
  return phaseOfLeader(leader);
}

function phaseOfLeader({ configuration, transferTo, peers, last }: RaftView): Phase {
  if (configuration.outgoing.length > 0) return 'joint';
  if (transferTo !== null) return 'transfer';
  if (peers.some(({ state }) => state === 'snapshot')) return 'snapshot';
  return peers.some(({ recentlyActive, match }) => recentlyActive && match + 1 < last)
    ? 'catching up'
    : 'calm';
}
