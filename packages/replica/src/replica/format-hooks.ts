import type { PeerFacts } from '@seaworthy/core';

import { NEWEST_FORMAT } from '../machine/format.ts';
import type { PeerHooks } from '../membership/peers.ts';
import { releaseTooOld } from '../membership/refusals.ts';

/** The newest format that the member who sent these facts can read. */
export function formatOf({ format = '1' }: PeerFacts): number {
  return Number(format);
}

/** Announces this library's format in the handshake, and rejects a peer that could not read the cluster's. */
export function withFormat(hooks: PeerHooks, clusterFormat: () => number): PeerHooks {
  return {
    ...hooks,
    facts: () => ({ ...hooks.facts(), format: String(NEWEST_FORMAT) }),
    judge: (peer, facts) =>
      hooks.judge(peer, facts) ??
      (formatOf(facts) < clusterFormat() ? { code: 'wrong_cluster', message: releaseTooOld(peer) } : null),
  };
}
