import type { Clock, NodeId, RaftNode } from '@seaworthy/core';

import { Poll } from '../util/poll.ts';
import type { Remedies } from '../util/remedies.ts';
import { MembershipError } from './errors.ts';
import { nameOf, started } from './member-id.ts';
import type { MemberIdentity } from './member-record.ts';
import type { PeerRequest } from './peer-requests.ts';

export interface SplitBrainGuardOptions {
  readonly node: Pick<RaftNode<unknown>, 'id' | 'status' | 'subscribe'>;
  readonly identity: () => string;
  readonly clock: Clock;
  readonly send: (address: string, request: PeerRequest) => Promise<unknown>;
  /** Where peers reach this node. */
  readonly address: () => string;
  readonly addressOf: (member: NodeId) => string | null;
}

const PERIOD_MS = 2000;

/**
 * A node that was wiped, or started without its list of members, may have formed a cluster of its own, and clients that
 * know all addresses would write to both clusters. So the leader sends a claim to the address of each unresponsive
 * member. The claim tells the node there that the leader's cluster counts it as a member.
 */
export class SplitBrainGuard {
  readonly #options: SplitBrainGuardOptions;
  readonly #poll: Poll;

  constructor(options: SplitBrainGuardOptions) {
    this.#options = options;
    this.#poll = new Poll(options.clock, PERIOD_MS, () => this.#claimSilent()).follow(options.node, {
      progress: true,
    });
  }

  stop(): void {
    this.#poll.stop();
  }

  /**
   * Only a leader sends claims, because it has a majority behind it. The exception is one of two voters: it can never
   * lead without the other, and the other cannot have been removed without its knowledge.
   */
  #claimSilent(): boolean {
    const { node, identity, send, address: own, addressOf } = this.#options;
    const { role, leader, peers, configuration } = node.status();
    const { voters, outgoing } = configuration;
    const isHalf =
      leader === null && voters.length === 2 && outgoing.length === 0 && voters.includes(node.id);
    const silent =
      role === 'leader'
        ? peers.filter((peer) => !peer.recentlyActive).map(({ id }) => id)
        : voters.filter((id) => isHalf && id !== node.id);
    for (const id of silent) {
      const address = addressOf(id);
      const claim = { ask: 'claim', id, by: node.id, identity: identity(), address: own() } as const;
      // Errors are ignored: the node may be down, or may reject the claim.
      if (address !== null) send(address, claim).catch(() => undefined);
    }
    return silent.length > 0;
  }
}

/**
 * Returns the reason why a node that receives a claim must stop, or null. It must stop if it runs alone while another
 * cluster counts it as a member. The rule applies only if the node's member id is its plain name. A node that an
 * operator recovered from a lost cluster has an id of the form `name..suffix`, and therefore keeps running.
 */
export function checkClaim(
  { id, by, identity }: Extract<PeerRequest, { ask: 'claim' }>,
  memberIdentity: MemberIdentity | null,
  members: readonly string[],
  remedies: Remedies,
): MembershipError | null {
  if (
    memberIdentity?.id !== nameOf(id) ||
    memberIdentity.identity === identity ||
    started(members).join() !== memberIdentity.id
  )
    return null;
  return new MembershipError(
    'contradiction',
    `this directory contains ${memberIdentity.id} of a separate cluster, but ${by} of another cluster has ${id} as a member. ` +
      `To rejoin that cluster, move this directory away and start with an empty one and the ${remedies.cluster} list of the others. ` +
      `Writes accepted here meanwhile exist only in this directory; to read them, start it with another ${remedies.listenAddress}`,
  );
}
