import type { Clock, Configuration, NodeId } from '@seaworthy/core';

import { nameOf } from './member-id.ts';
import { membersOf } from './member-reconciler.ts';
import type { MemberRecordStore } from './member-record-store.ts';
import { setPeerAddress, type PeerNetwork } from './peers.ts';

export interface PeerAddressesOptions {
  readonly name: string;
  /** Where peers reach this node. */
  readonly address: () => string;
  /** What `--cluster` lists, by names. */
  readonly listed: ReadonlyMap<string, string>;
  readonly record: MemberRecordStore;
  readonly clock: Clock;
}

/** For how long whoever has left is still called, to be told so. */
const REMOVED_PEER_GRACE_MS = 3_000;

/** Where members are, as flags and the past say it. What the log tells counts for more, and a network knows that by itself. */
export class PeerAddresses {
  readonly #options: PeerAddressesOptions;
  /** Peers whose addresses the network was given. */
  readonly #given = new Set<NodeId>();
  #network: PeerNetwork | null = null;

  constructor(options: PeerAddressesOptions) {
    this.#options = options;
  }

  attach(network: PeerNetwork): void {
    this.#network = network;
  }

  /** Tells the network of everybody who may be a member, before the log tells anything. */
  giveAll(): void {
    const { listed, record } = this.#options;
    const memberIdentity = record.memberIdentity;
    // Whoever waits for a program to add it must hear those that its options name.
    if (memberIdentity === null) this.#give([...listed.keys()]);
    else this.#give([...Object.keys(memberIdentity.founders), ...Object.keys(memberIdentity.addresses)]);
  }

  /** The members are these now; `current` tells them later on. */
  follow(configuration: Configuration, current: () => Configuration): void {
    this.#give(membersOf(configuration));
    this.#note(configuration);
    // Whom a program has added may be added again, and so must go on hearing all that its options name.
    if (configuration.voters.length === 0 || this.#options.record.memberIdentity === null) return;
    this.#options.clock.schedule(REMOVED_PEER_GRACE_MS, () => {
      const members = membersOf(current());
      for (const id of this.#given) {
        if (members.includes(id)) continue;
        this.#given.delete(id);
        this.#network?.removePeer?.(id);
      }
    });
  }

  /** Where a member is reached, as far as anything tells it. */
  find(id: NodeId, { addresses }: Configuration): string | null {
    const known = Object.hasOwn(addresses, id) ? addresses[id] : undefined;
    return this.#network?.addressOf(id) ?? known ?? this.#options.listed.get(nameOf(id)) ?? null;
  }

  /** A copy of this directory that is started once more asks the others, and so must know where they are. */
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
      // Whoever was there before this node is gone.
      if (address === undefined || address === own() || id === (memberIdentity?.id ?? name)) continue;
      this.#given.add(id as NodeId);
      if (this.#network !== null) setPeerAddress(this.#network, id as NodeId, address);
    }
  }
}
