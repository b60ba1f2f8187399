import type { Cancel, Clock, Configuration, NodeId } from '@seaworthy/core';

import { nameOf } from './member-id.ts';
import { membersOf } from './member-reconciler.ts';
import type { MemberRecordStore } from './member-record-store.ts';
import { setPeerAddress, type PeerNetwork } from './peers.ts';
import type { MembershipOptions } from './types.ts';

export interface PeerAddressesOptions {
  readonly name: string;
  /** Where peers reach this node. */
  readonly address: () => string;
  /** The peer addresses that `--cluster` lists, by name. */
  readonly listed: ReadonlyMap<string, string>;
  readonly record: MemberRecordStore;
  readonly timeouts: MembershipOptions['timeouts'];
  readonly clock: Clock;
}

/**
 * Gives the network the peer addresses from the flags and the member record. Addresses in the log take precedence, and
 * Raft passes those to the network directly.
 */
export class PeerAddresses {
  readonly #options: PeerAddressesOptions;
  /** Peers whose addresses the network was given. */
  readonly #given = new Set<NodeId>();
  readonly #gracePeriods = new Set<Cancel>();
  #network: PeerNetwork | null = null;
  #isStopped = false;

  constructor(options: PeerAddressesOptions) {
    this.#options = options;
  }

  attach(network: PeerNetwork): void {
    this.#network = network;
  }

  /** Registers every possible member with the network, before the log provides a configuration. */
  giveAll(): void {
    const { listed, record } = this.#options;
    const memberIdentity = record.memberIdentity;
    // A node that waits for a program to add it must accept the peers that its options name.
    if (memberIdentity === null) this.#give([...listed.keys()]);
    else this.#give([...Object.keys(memberIdentity.founders), ...Object.keys(memberIdentity.addresses)]);
  }

  /** Applies a new configuration. `current` returns the latest one when the grace period ends. */
  follow(configuration: Configuration, current: () => Configuration): void {
    this.#give(membersOf(configuration));
    this.#note(configuration);
    // A node that a program added may be added again, so it keeps all peers that its options name.
    if (configuration.voters.length === 0 || this.#options.record.memberIdentity === null) return;
    if (this.#isStopped) return;
    // A removed member stays connected for a while, so that it learns of its removal.
    const cancel = this.#options.clock.schedule(this.#options.timeouts.requestMs, () => {
      this.#gracePeriods.delete(cancel);
      const members = membersOf(current());
      for (const id of this.#given) {
        if (members.includes(id)) continue;
        this.#given.delete(id);
        this.#network?.removePeer?.(id);
      }
    });
    this.#gracePeriods.add(cancel);
  }

  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#gracePeriods) cancel();
  }

  /** A member's address from the network, the log or the flags; null if none has it. */
  find(id: NodeId, { addresses }: Configuration): string | null {
    const known = Object.hasOwn(addresses, id) ? addresses[id] : undefined;
    return this.#network?.addressOf(id) ?? known ?? this.#options.listed.get(nameOf(id)) ?? null;
  }

  /**
   * Stores the addresses in the member record. If a copy of this directory is ever started, its stale-data check needs
   * them.
   */
  #note({ addresses }: Configuration): void {
    const { record } = this.#options;
    const known = record.memberIdentity?.addresses;
    if (known === undefined || Object.entries(addresses).every(([id, address]) => known[id] === address))
      return;
    record.amend({ addresses: { ...known, ...addresses } }).catch(() => undefined);
  }

  #give(ids: readonly string[]): void {
    const { name, address: own, listed, record } = this.#options;
    const memberIdentity = record.memberIdentity;
    for (const id of new Set(ids)) {
      const address = listed.get(nameOf(id)) ?? memberIdentity?.addresses[id];
      // Skip this node itself, and any predecessor that had the same address.
      if (address === undefined || address === own() || id === (memberIdentity?.id ?? name)) continue;
      this.#given.add(id as NodeId);
      if (this.#network !== null) setPeerAddress(this.#network, id as NodeId, address);
    }
  }
}

/**
 * Returns the `stored` peer addresses together with the addresses from the options, except the node's own address. The
 * log of an old copy may predate the current members, but a flag or the record may still name them.
 */
export function allPeerAddresses(
  { listed, mode, address }: Pick<MembershipOptions, 'listed' | 'mode' | 'address'>,
  stored: readonly string[],
): readonly string[] {
  const joined = mode.kind === 'joining' ? mode.addresses : [];
  const all = new Set([...stored, ...listed.values(), ...joined]);
  all.delete(address());
  return [...all];
}
