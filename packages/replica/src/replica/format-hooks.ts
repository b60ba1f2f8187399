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
 * Adds this library's format, and the cluster's format and level, to the handshake. Rejects a peer that could not read
 * the cluster's format. Calls `onTooOld` if another member's facts show that this member's release is too old.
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
