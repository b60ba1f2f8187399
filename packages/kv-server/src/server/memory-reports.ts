import type { Clock, NodeId, PeerFacts } from '@seaworthy/core';
import { membersOf, type Member, type PeerHooks } from '@seaworthy/replica/internal';

/** The handshake field, and the peer request, in which a node reports its memory for the replicated state, in bytes. */
export const MEMORY_FACT = 'stateMemory';
/**
 * The interval at which a report is repeated. A report may be lost, or be overwritten by an earlier report or a
 * handshake that arrives later.
 */
const REPEAT_MS = 10_000;

type Peers = Pick<Member<unknown>, 'node' | 'network' | 'transport'>;

/**
 * Exchanges the members' memory sizes. A node sends its size in the handshake. Connections are long-lived, so it
 * also sends a request once the size has changed.
 */
export class MemoryReports {
  readonly #clock: Clock;
  readonly #stateMemory: () => number;
  readonly #member: () => Peers;
  /**
   * The facts of each peer, updated with its latest report. The map is keyed by the facts of the peer's last handshake,
   * so that the next handshake replaces the report.
   */
  readonly #updated = new WeakMap<PeerFacts, PeerFacts>();
  #sent: number;
  #repeatAt = Infinity;

  constructor(clock: Clock, stateMemory: () => number, member: () => Peers) {
    this.#clock = clock;
    this.#stateMemory = stateMemory;
    this.#member = member;
    this.#sent = stateMemory();
  }

  /** The facts from a peer's handshake, updated with the memory that the peer has reported since. */
  peerFacts(peer: NodeId): PeerFacts | undefined {
    const facts = this.#member().transport?.peerFacts(peer);
    return facts && (this.#updated.get(facts) ?? facts);
  }

  extend(hooks: PeerHooks): PeerHooks {
    return {
      ...hooks,
      facts: () => ({ ...hooks.facts(), [MEMORY_FACT]: String(this.#stateMemory()) }),
      answer: async (question, from) => {
        const { ask, bytes } = (question ?? {}) as { ask?: unknown; bytes?: unknown };
        if (ask !== MEMORY_FACT || typeof bytes !== 'number') return await hooks.answer(question, from);
        const facts = this.#member().transport?.peerFacts(from);
        if (facts !== undefined) this.#updated.set(facts, { ...facts, [MEMORY_FACT]: String(bytes) });
        return null;
      },
    };
  }

  /** Sends a report if one is due. Call it periodically. A node whose memory has never changed sends nothing. */
  sendIfDue(): void {
    const { node, network } = this.#member();
    const [bytes, now] = [this.#stateMemory(), this.#clock.monotonicNow()];
    if (node === null || network === null || (bytes === this.#sent && now < this.#repeatAt)) return;
    this.#sent = bytes;
    this.#repeatAt = now + REPEAT_MS;
    const others = membersOf(node.status().configuration).filter((id) => id !== node.id);
    const addresses = others.flatMap((id) => network.addressOf(id) ?? []);
    // A member that misses the report gets the next one.
    void Promise.allSettled(addresses.map((address) => network.ask(address, { ask: MEMORY_FACT, bytes })));
  }
}
