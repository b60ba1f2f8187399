import type { PeerFacts } from '@seaworthy/core';

import { NEWEST_FORMAT } from '../machine/format.ts';
import type { ReplicatedMachine } from '../machine/replicated-machine.ts';
import type { PeerHooks } from '../membership/peers.ts';
import { releaseTooOld } from '../membership/refusals.ts';

/** The newest format that the member who sent these facts can read. */
export function formatOf({ format = '1' }: PeerFacts): number {
  return Number(format);
}

/**
 * Announces in the handshake this library's format, and the format and level of the cluster. Rejects a peer that could not read the
 * cluster's format, and calls `onTooOld` if a member's facts show that this one is behind.
 */
export function withFormat(
  hooks: PeerHooks,
  machine: Pick<ReplicatedMachine, 'format' | 'level' | 'newestLevel'>,
  onTooOld: () => void,
): PeerHooks {
  return {
    ...hooks,
    facts: () => ({
      ...hooks.facts(),
      format: String(NEWEST_FORMAT),
      clusterFormat: String(machine.format),
      clusterLevel: String(machine.level),
    }),
    judge: (peer, facts) => {
      const rejection = hooks.judge(peer, facts);
      if (rejection !== null) return rejection;
      const { clusterFormat, clusterLevel } = facts;
      if (Number(clusterFormat) > NEWEST_FORMAT || Number(clusterLevel) > machine.newestLevel) onTooOld();
      return formatOf(facts) < machine.format
        ? { code: 'wrong_cluster', message: releaseTooOld(peer) }
        : null;
    },
  };
}
