import type { NodeId } from '@seaworthy/core';

import { isAddress } from './address.ts';

/**
 * Tracks the peers and the addresses at which they are dialled. A peer is "given" if it comes from the options or
 * `setPeer`, and "told" if it comes from the cluster's configuration. A given peer stays until it is removed. Each
 * configuration replaces the told peers of the previous configuration. Told addresses take precedence over given
 * addresses.
 */
export class PeerBook {
  #me: NodeId;
  readonly #given: Map<NodeId, string>;
  #told: ReadonlyMap<NodeId, string | null> = new Map();
  /** The invalid addresses in the latest configuration. */
  #unusable: ReadonlyMap<NodeId, string> = new Map();

  /** The addresses in `given` must already be validated. */
  constructor(me: NodeId, given: ReadonlyMap<NodeId, string>) {
    this.#me = me;
    this.#given = new Map(given);
  }

  /** Changes this node's id. The new id no longer counts as a peer. */
  rename(me: NodeId): void {
    this.#me = me;
    this.remove(me);
  }

  /** All peers, with or without an address. */
  peers(): ReadonlySet<NodeId> {
    return new Set([...this.#given.keys(), ...this.#told.keys()]);
  }

  knows(peer: NodeId): boolean {
    return this.#given.has(peer) || this.#told.has(peer);
  }

  /** Where to dial `peer` first; null when no address is known. */
  addressOf(peer: NodeId): string | null {
    return this.addressesOf(peer)[0] ?? null;
  }

  /** The possible addresses of `peer`: first its address from the configuration, then its given address. */
  addressesOf(peer: NodeId): readonly string[] {
    return [this.#told.get(peer), this.#given.get(peer)].filter((address) => typeof address === 'string');
  }

  /** Adds a given peer. `address` must already be validated. */
  give(peer: NodeId, address: string): void {
    this.#given.set(peer, address);
  }

  /**
   * Sets the told peers from the current configuration. Returns the invalid addresses, each only the first time that it
   * appears.
   */
  tell(peers: ReadonlyMap<NodeId, string | null>): readonly (readonly [NodeId, string])[] {
    const told = new Map<NodeId, string | null>();
    const unusable = new Map<NodeId, string>();
    for (const [peer, address] of peers) {
      if (peer === this.#me) continue;
      if (address !== null && !isAddress(address)) unusable.set(peer, address);
      told.set(peer, address !== null && isAddress(address) ? address : this.#lastTold(peer));
    }
    const news = [...unusable].filter(([peer, address]) => this.#unusable.get(peer) !== address);
    this.#told = told;
    this.#unusable = unusable;
    return news;
  }

  /** Forgets all about `peer`. */
  remove(peer: NodeId): void {
    this.#given.delete(peer);
    this.#told = new Map([...this.#told].filter(([id]) => id !== peer));
  }

  /** If the configuration no longer has a member's address, its last known address is kept. */
  #lastTold(peer: NodeId): string | null {
    return this.#given.has(peer) ? null : (this.#told.get(peer) ?? null);
  }
}
