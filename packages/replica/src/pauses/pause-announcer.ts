import type { Cancel, Clock, NodeId, RaftNode } from '@seaworthy/core';
import { z } from 'zod';

import { membersOf } from '../members/member-reconciler.ts';
import { isConnected, type PeerHooks, type PeerNetwork } from '../members/peers.ts';
import { every } from '../util/every.ts';

/** An announcement is good for so long. That is also how much later a member is missed that fails during its work. */
const PAUSE_MS = 5_000;
const RENEW_MS = 1_000;
/** The most time for a connection to come back that a peer gave up during the pause. */
const RECONNECT_MS = 1_000;

const request = z.object({ ask: z.literal('pause'), forMs: z.number().min(0) });

export interface PausingMember {
  readonly node: Pick<RaftNode<unknown>, 'id' | 'status' | 'excuse'>;
  readonly network: PeerNetwork;
}

/**
 * Tells the other members before work that may block the event loop, so that they start no election over it. The user's
 * `snapshot()` and `digest()` cannot be divided into slices, and neither can listing the keys of one large object.
 */
export class PauseAnnouncer {
  readonly #clock: Clock;
  #member: PausingMember | null = null;
  #works = 0;
  #cancelRenewal: Cancel = () => undefined;
  /** The last request to each peer that is not answered yet. The next one waits for it, so that they arrive in order. */
  readonly #asking = new Map<NodeId, Promise<unknown>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  attach(member: PausingMember): void {
    this.#member = member;
  }

  stop(): void {
    this.#member = null;
    this.#cancelRenewal();
  }

  /** Runs `work` once the connected members have answered, or have failed to. An earlier release refuses the request. */
  async during(work: () => Promise<void>): Promise<void> {
    if (this.#works++ === 0 && this.#member !== null)
      this.#cancelRenewal = every(this.#clock, RENEW_MS, () => this.#renew());
    await Promise.all(this.#peers().map((peer) => this.#tell(peer, PAUSE_MS)));
    const start = this.#clock.monotonicNow();
    try {
      await work();
    } finally {
      if (--this.#works === 0) this.#end(Math.min(this.#clock.monotonicNow() - start, RECONNECT_MS));
    }
  }

  /** Adds the peer request for pauses to the hooks. */
  extend(hooks: PeerHooks): PeerHooks {
    return {
      ...hooks,
      answer: async (question, from) => {
        const { data } = request.safeParse(question);
        if (data === undefined) return await hooks.answer(question, from);
        if (this.#others().includes(from)) this.#member?.node.excuse(from, Math.min(data.forMs, PAUSE_MS));
        return null;
      },
    };
  }

  #renew(): void {
    for (const peer of this.#peers()) if (!this.#asking.has(peer)) void this.#tell(peer, PAUSE_MS);
  }

  #end(restMs: number): void {
    this.#cancelRenewal();
    for (const peer of this.#peers()) void this.#tell(peer, restMs);
  }

  async #tell(peer: NodeId, forMs: number): Promise<void> {
    const ask = async (): Promise<unknown> => {
      const address = this.#member?.network.addressOf(peer) ?? null;
      return address === null ? null : await this.#member?.network.ask(address, { ask: 'pause', forMs });
    };
    const asking = (this.#asking.get(peer)?.then(ask) ?? ask()).catch(() => null);
    this.#asking.set(peer, asking);
    await asking;
    if (this.#asking.get(peer) === asking) this.#asking.delete(peer);
  }

  #peers(): readonly NodeId[] {
    const network = this.#member?.network;
    return network === undefined ? [] : this.#others().filter((id) => isConnected(network, id));
  }

  #others(): readonly NodeId[] {
    const node = this.#member?.node;
    return node === undefined ? [] : membersOf(node.status().configuration).filter((id) => id !== node.id);
  }
}
