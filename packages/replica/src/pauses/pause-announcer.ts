import type { Cancel, Clock, NodeId, RaftNode } from '@seaworthy/core';
import { z } from 'zod';

import { membersOf } from '../membership/member-reconciler.ts';
import { isConnected, type PeerHooks, type PeerNetwork } from '../membership/peers.ts';
import { every } from '../util/every.ts';

/**
 * How long an announcement is valid. If a member fails during the announced work, the other members notice the failure
 * up to this much later than usual.
 */
const PAUSE_MS = 5_000;
const RENEW_MS = 1_000;
/** The longest time allowed for restoring a connection that a peer closed during the pause. */
const RECONNECT_MS = 1_000;

const request = z.object({ ask: z.literal('pause'), forMs: z.number().min(0) });

export interface PausingMember {
  readonly node: Pick<RaftNode<unknown>, 'id' | 'status' | 'excuse'>;
  readonly network: PeerNetwork;
}

/**
 * Warns the other members before work that may block the event loop, so that they do not start an election because of
 * it. The user's `snapshot()` and `digest()` cannot be divided into slices, and neither can listing the keys of one
 * large object.
 */
export class PauseAnnouncer {
  readonly #clock: Clock;
  #member: PausingMember | null = null;
  #works = 0;
  #cancelRenewal: Cancel = () => undefined;
  /**
   * A peer gets one request at a time, so that requests arrive in order. Of the requests that are waiting, only the
   * newest is sent.
   */
  readonly #asking = new Map<NodeId, Promise<void>>();
  readonly #untold = new Map<NodeId, number>();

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

  /** Announces a pause, and runs `work` once the request to each connected member has succeeded or failed. */
  async during(work: () => Promise<void>): Promise<void> {
    if (this.#works++ === 0 && this.#member !== null)
      this.#cancelRenewal = every(this.#clock, RENEW_MS, () => this.#renew());
    // Disconnected peers are told too, because a peer may have lost its connection merely because of an earlier pause.
    const told = this.#others().map((peer) => ({ peer, answered: this.#tell(peer, PAUSE_MS) }));
    await Promise.all(told.filter(({ peer }) => this.#isConnected(peer)).map(({ answered }) => answered));
    const start = this.#clock.monotonicNow();
    try {
      await work();
    } finally {
      if (--this.#works === 0) this.#end(Math.min(this.#clock.monotonicNow() - start, RECONNECT_MS));
    }
  }

  /** Adds the handler for pause announcements to the peer hooks. */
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
    for (const peer of this.#others()) if (!this.#asking.has(peer)) void this.#tell(peer, PAUSE_MS);
  }

  #end(restMs: number): void {
    this.#cancelRenewal();
    for (const peer of this.#others()) void this.#tell(peer, restMs);
  }

  #tell(peer: NodeId, forMs: number): Promise<void> {
    this.#untold.set(peer, forMs);
    const asking = this.#asking.get(peer) ?? Promise.resolve().then(() => this.#askUntilTold(peer));
    this.#asking.set(peer, asking);
    return asking;
  }

  async #askUntilTold(peer: NodeId): Promise<void> {
    for (let forMs = this.#untold.get(peer); forMs !== undefined; forMs = this.#untold.get(peer)) {
      this.#untold.delete(peer);
      const network = this.#member?.network;
      const address = network?.addressOf(peer) ?? null;
      if (address !== null) await network?.ask(address, { ask: 'pause', forMs }).catch(() => null);
    }
    this.#asking.delete(peer);
  }

  #isConnected(peer: NodeId): boolean {
    return this.#member !== null && isConnected(this.#member.network, peer);
  }

  #others(): readonly NodeId[] {
    const node = this.#member?.node;
    return node === undefined ? [] : membersOf(node.status().configuration).filter((id) => id !== node.id);
  }
}
