import type { NodeId, RaftNode } from '@seaworthy/core';

import { MembershipError } from '../errors.ts';
import { membersOf } from '../member-reconciler.ts';
import type { Membership } from '../membership.ts';
import type { PeerNetwork } from '../peers.ts';
import { judgeStop, type StopVerdict } from './judge-stop.ts';
import { surplusOf, type Orchestrator } from './orchestrator.ts';
import { survey } from './survey.ts';

export interface DepartureOptions {
  readonly node: Pick<RaftNode<unknown>, 'id' | 'status'>;
  readonly membership: Pick<Membership, 'change' | 'memberIdentity'>;
  readonly network: Pick<PeerNetwork, 'ask' | 'addressOf'>;
  readonly orchestrator: Orchestrator | undefined;
}

/**
 * How many consecutive surveys must find no majority before the node stops anyway. A single survey can miss voters that
 * are merely slow.
 */
const SURVEYS_WITHOUT_MAJORITY = 3;

/**
 * Decides when a node that was told to stop may do so. A node that was scaled away, which means that the orchestrator
 * no longer wants it, first removes itself from the cluster.
 */
export class Departure {
  readonly #options: DepartureOptions;
  #surplus: readonly NodeId[] = [];
  #surveysWithoutMajority = 0;

  constructor(options: DepartureOptions) {
    this.#options = options;
  }

  /** Finds out which members were scaled away. If the orchestrator does not answer, its last answer is used. */
  async refresh(): Promise<void> {
    const { node, orchestrator } = this.#options;
    const wanted = await orchestrator?.wanted().catch(() => undefined);
    if (orchestrator !== undefined && wanted !== undefined)
      this.#surplus = surplusOf(membersOf(node.status().configuration), wanted, orchestrator);
  }

  /**
   * On the leader: the voter to hand leadership to. It is the responsive voter with the most complete log among those
   * that were not scaled away.
   */
  get successor(): NodeId | undefined {
    const { peers, configuration } = this.#options.node.status();
    const candidates = peers
      .filter(({ id, recentlyActive }) => recentlyActive && configuration.voters.includes(id))
      .sort((a, b) => b.match - a.match);
    return candidates.find(({ id }) => !this.#surplus.includes(id))?.id;
  }

  get isScaledAway(): boolean {
    return this.#surplus.includes(this.#options.node.id);
  }

  /** Checks once whether the node may stop. Resolves with null if it may, and otherwise with what it must wait for. */
  async attempt(): Promise<string | null> {
    if (this.#options.membership.memberIdentity?.removed === true) return null;
    const refusal = this.isScaledAway ? await this.#leave() : undefined;
    if (refusal === null) return null;
    const { verdict, missing } = await this.#judge();
    this.#surveysWithoutMajority = verdict === 'no-majority' ? this.#surveysWithoutMajority + 1 : 0;
    if (this.#surveysWithoutMajority >= SURVEYS_WITHOUT_MAJORITY) return null;
    if (refusal !== undefined) return `was scaled away, and waits to be removed from the cluster: ${refusal}`;
    if (verdict === 'harmless' || verdict === 'all-stopping') return null;
    return `delays its stop, because the cluster needs it for a majority until more of these members are ready: ${missing.join(', ')}`;
  }

  /**
   * Tries to remove this node from the cluster. Resolves with null on success, and otherwise with the reason for the
   * refusal.
   */
  async #leave(): Promise<string | null> {
    const { node, membership } = this.#options;
    try {
      await membership.change({ type: 'remove', id: node.id });
      return null;
    } catch (error) {
      if (!(error instanceof MembershipError)) throw error;
      return error.code === 'member_not_found' ? null : error.message;
    }
  }

  async #judge(): Promise<{ readonly verdict: StopVerdict; readonly missing: readonly NodeId[] }> {
    const { node, network, membership } = this.#options;
    const { voters, outgoing } = node.status().configuration;
    const others = [...new Set([...voters, ...outgoing])].filter((id) => id !== node.id);
    const answers = await survey(
      network,
      others.flatMap((id) => network.addressOf(id) ?? []),
    );
    const states = new Map(
      answers.flatMap(({ place, state }) =>
        place !== null && place.identity === membership.memberIdentity?.identity
          ? [[place.id as string, state] as const]
          : [],
      ),
    );
    const verdicts = [voters, outgoing].map((group) => judgeStop(node.id, group, states));
    return {
      verdict: verdicts.find((verdict) => verdict !== 'harmless') ?? 'harmless',
      missing: others.filter((id) => states.get(id) !== 'ready'),
    };
  }
}
