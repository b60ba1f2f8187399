import type {
  Cancel,
  Clock,
  Configuration,
  MembershipChange,
  NodeId,
  RaftNode,
  RaftView,
} from '@seaworthy/core';

import { Poll } from '../util/poll.ts';
import { nameOf } from './member-id.ts';
import type { MemberList } from './member-list.ts';
import type { MemberRecordStore } from './member-record-store.ts';
import type { MemberIdentity } from './member-record.ts';
import { parsePeerInfo, unlessRefused, type Change, type PeerInfo } from './peer-requests.ts';
import { isConnected, setPeerAddress, type MemberFacts, type PeerNetwork } from './peers.ts';

export interface MemberReconcilerOptions {
  readonly node: Pick<
    RaftNode<unknown>,
    'id' | 'inspect' | 'status' | 'changeMembership' | 'read' | 'campaign' | 'subscribe'
  >;
  readonly record: MemberRecordStore;
  readonly network: PeerNetwork;
  readonly clock: Clock;
  /** Where peers reach this node. */
  readonly address: () => string;
  /** The peer addresses from `--cluster`, by name. */
  readonly listed: ReadonlyMap<string, string>;
  /** The addresses to which the DNS name resolves now; empty if discovery is off. */
  readonly discover: () => Promise<readonly string[]>;
  readonly factsOf: (member: NodeId) => Partial<MemberFacts>;
  readonly execute: (change: Change) => Promise<unknown>;
  /** Receives progress messages while a new member catches up. */
  readonly onProgress: (what: string) => void;
  /** Called when the cluster has removed this node. */
  readonly onRemoved: (() => void) | null;
}

const PERIOD_MS = 500;
/** After this many periods without a leader, the node asks its peers whether it is still a member. */
const LEADERLESS_PERIODS = 6;
/**
 * For about a second after its start, the first founder polls at this interval to see whether a majority has connected.
 */
const EARLY_CAMPAIGN_MS = 25;
const EARLY_CAMPAIGN_TRIES = 40;
/** The number of periods between a new member's progress messages. */
const PROGRESS = 4;

/**
 * A member's reconciliation loop. It requests the member's promotion once the member has caught up, and stops the node
 * once it has been removed. On the leader, it keeps the addresses in the log current. While there is no leader, it asks
 * the peers who the members are.
 */
export class MemberReconciler {
  readonly #options: MemberReconcilerOptions;
  readonly #poll: Poll;
  #cancelCampaign: Cancel | null = null;
  #cancelCatchUp: Cancel | null = null;
  #stopped = false;
  #changing = false;
  #periodsWithoutLeader = 0;
  #isCaughtUp = false;
  #isSettled = false;
  #isRequesting = false;
  #periods = 0;

  constructor(options: MemberReconcilerOptions) {
    this.#options = options;
    this.#catchUp();
    this.#poll = new Poll(options.clock, PERIOD_MS, () => {
      this.#check();
      return this.#hasWork;
    }).follow(options.node);
    if (isSoleVoter(options.node.id, options.node.status().configuration)) options.node.campaign();
    else this.#campaignEarly(EARLY_CAMPAIGN_TRIES);
  }

  /**
   * Whether this node has applied everything that was committed when it started, and has become a voter if it is meant
   * to be one. A rolling replacement waits for this. Until then, the replaced member still counts towards the quorum,
   * so stopping the next node could cost the majority.
   */
  get isCaughtUp(): boolean {
    const { memberIdentity } = this.#options.record;
    const { configuration } = this.#options.node.status();
    this.#isSettled ||=
      this.#isCaughtUp &&
      (memberIdentity === null ||
        (configuration.outgoing.length === 0 && !this.#needsPromotion(configuration, memberIdentity)));
    return this.#isSettled;
  }

  /** Whether a linearizable read has succeeded since the start. */
  get hasRead(): boolean {
    return this.#isCaughtUp;
  }

  stop(): void {
    this.#stopped = true;
    this.#poll.stop();
    this.#cancelCampaign?.();
    this.#cancelCatchUp?.();
  }

  /**
   * Spares a new cluster the wait for an election timeout: the first founder campaigns as soon as a majority has
   * connected, unless an election has already begun.
   */
  #campaignEarly(tries: number): void {
    const { node, record, factsOf, clock } = this.#options;
    const founders = Object.keys(record.memberIdentity?.founders ?? {}).sort();
    const { term, leader } = node.status();
    if (founders.length < 2 || founders[0] !== node.id || term > 0 || leader !== null) return;
    const present = founders.filter((id) => factsOf(id as NodeId).identity !== undefined);
    if (present.length > founders.length / 2) node.campaign();
    else if (tries > 0)
      this.#cancelCampaign = clock.schedule(EARLY_CAMPAIGN_MS, () => this.#campaignEarly(tries - 1));
  }

  /** A linearizable read completes once everything that was committed before it is applied here. */
  #catchUp(): void {
    this.#options.node.read(({ ok }) => {
      if (ok) this.#isCaughtUp = true;
      else if (!this.#stopped) this.#catchUpSoon();
    });
  }

  /**
   * Retries after a pause, or immediately when a leader appears. Otherwise a node that can already answer reads could
   * still report that it is not ready.
   */
  #catchUpSoon(): void {
    const { node, clock } = this.#options;
    const retry = (): void => {
      this.#cancelCatchUp?.();
      unsubscribe();
      clock.defer(() => this.#catchUp());
    };
    this.#cancelCatchUp = clock.schedule(PERIOD_MS / 5, retry);
    const unsubscribe = node.subscribe((event) => {
      if (event.type === 'role' && event.leader !== null) retry();
    });
  }

  /**
   * Whether polling must continue. A leader always polls, because no event reports that a member has connected from a
   * new address.
   */
  get #hasWork(): boolean {
    const { memberIdentity } = this.#options.record;
    const { role, leader, configuration, configurationIndex, commit } = this.#options.node.inspect().view;
    if (role === 'leader' || leader === null || memberIdentity === null || !this.#isCaughtUp) return true;
    return configurationIndex > commit || this.#needsPromotion(configuration, memberIdentity);
  }

  #check(): void {
    const { node, record } = this.#options;
    const { memberIdentity } = record;
    const view = node.inspect().view;
    if (memberIdentity !== null && view.configurationIndex <= view.commit)
      this.#onCommitted(view, memberIdentity);
    if (this.#stopped) return;
    this.#periodsWithoutLeader = view.leader === null ? this.#periodsWithoutLeader + 1 : 0;
    if (this.#periodsWithoutLeader >= LEADERLESS_PERIODS) void this.#requestMembers(view);
    if (memberIdentity === null) return;
    if (!this.#isCaughtUp && memberIdentity.since > 0 && ++this.#periods % PROGRESS === 0)
      void this.#showProgress();
    if (view.role === 'leader') void this.#correctAddresses(view.configuration);
    else if (
      this.#isCaughtUp &&
      view.configuration.target === null &&
      this.#needsPromotion(view.configuration, memberIdentity)
    )
      void this.#requestPromotion(memberIdentity);
  }

  #onCommitted({ configuration, configurationIndex }: RaftView, memberIdentity: MemberIdentity): void {
    const { node, record } = this.#options;
    const members = membersOf(configuration);
    if (!members.includes(node.id) && configurationIndex > memberIdentity.since && members.length > 0) {
      this.#leave();
      return;
    }
    const names = new Set([...memberIdentity.names, ...members.map(nameOf)]);
    if (names.size > memberIdentity.names.length) record.amend({ names: [...names] }).catch(() => undefined);
  }

  #leave(): void {
    const { record, onRemoved } = this.#options;
    if (onRemoved === null) return;
    this.stop();
    record.amend({ removed: true }).then(onRemoved, onRemoved);
  }

  #needsPromotion({ learners, voters }: Configuration, memberIdentity: MemberIdentity): boolean {
    const { node } = this.#options;
    if (memberIdentity.wants !== 'voter') return false;
    if (learners.includes(node.id)) return true;
    // A voter is not done until the member that it replaces has left.
    return voters.some(
      (id) => id === memberIdentity.replaces || (id !== node.id && nameOf(id) === nameOf(node.id)),
    );
  }

  async #showProgress(): Promise<void> {
    const { node, execute, onProgress } = this.#options;
    const list = (await execute({ type: 'list' }).catch(() => null)) as MemberList | null;
    const self = list?.members.find(({ id }) => id === node.id);
    if (self === undefined || list?.leader === null || this.#isCaughtUp) return;
    const { match, last } = self;
    onProgress(
      match ? `is catching up: has ${match} of ${last} entries` : `is catching up: receiving a snapshot`,
    );
  }

  async #requestPromotion({ id, replaces }: MemberIdentity): Promise<void> {
    await this.#oneAtATime(async () => {
      await this.#options.execute({ type: 'promote', id, replaces });
    });
  }

  /** Writes the members' current addresses to the log, so that later nodes find them. */
  async #correctAddresses(configuration: Configuration): Promise<void> {
    const { voters, learners, outgoing, target, addresses } = configuration;
    if (outgoing.length > 0 || target !== null || voters.length + learners.length < 2) return;
    const changes = [...voters, ...learners].flatMap((id): MembershipChange[] => {
      const address = this.#whereIs(id);
      const known = Object.hasOwn(addresses, id) ? addresses[id] : undefined;
      if (address === undefined || address === known) return [];
      return [{ type: voters.includes(id) ? 'add-voter' : 'add-learner', id, address }];
    });
    if (changes.length === 0) return;
    await this.#oneAtATime(async () => {
      await this.#options.node.changeMembership(changes);
    });
  }

  #whereIs(id: NodeId): string | undefined {
    const { node, address, factsOf, listed, record } = this.#options;
    if (id === node.id) return address();
    const { configuration, peers } = node.status();
    const isKnown = Object.hasOwn(configuration.addresses, id);
    // An unresponsive member may have moved since it reported its address.
    if (isKnown && !peers.some((peer) => peer.id === id && peer.recentlyActive)) return undefined;
    const reported = factsOf(id).peerAddress;
    if (reported !== undefined || isKnown) return reported;
    return listed.get(nameOf(id)) ?? record.memberIdentity?.addresses[id];
  }

  /** Runs one change at a time. A failed change is retried in the next period. */
  async #oneAtATime(work: () => Promise<void>): Promise<void> {
    if (this.#changing) return;
    this.#changing = true;
    try {
      await work();
    } catch {
      // Another change is under way, or the leader changed.
    } finally {
      this.#changing = false;
    }
  }

  /**
   * Fetches the configuration from peers, for three cases in which Raft cannot deliver it:
   * - A node that was removed while it was down is rejected by the members, and would never learn why.
   * - A node that was down while all other members were replaced would reject the new members.
   * - A node that waits for a program to add it would reject a leader that its options do not name.
   */
  async #requestMembers({ configurationIndex, configuration }: RaftView): Promise<void> {
    const { node, network, record, listed, address: own } = this.#options;
    if (this.#isRequesting) return;
    this.#isRequesting = true;
    const past = record.memberIdentity?.addresses ?? Object.fromEntries(listed);
    const others = membersOf(configuration).filter((id) => id !== node.id);
    const now = others.map((id) => network.addressOf(id) ?? listed.get(nameOf(id)) ?? past[id]);
    // A node that was removed before it received any entry knows only the addresses from its admission.
    const addresses = new Set([...now, ...Object.values(past)].filter((address) => address !== own()));
    const [remembered, discovered] = await Promise.all([
      Promise.all([...addresses].map((address) => this.#requestInfo(address))),
      this.#discoverMembers(others),
    ]);
    const answers = [...remembered, ...discovered.values()];
    this.#isRequesting = false;
    const { memberIdentity } = record;
    const ours = answers.filter(
      (who) => memberIdentity === null || who?.place?.identity === memberIdentity.identity,
    );
    const reported = ours.flatMap((who) => who?.members ?? []);
    const [newest] = reported.sort((a, b) => b.index - a.index);
    // A reported configuration with the same index is accepted too, because it is committed and the local configuration
    // may not be.
    const known = Math.max(configurationIndex, memberIdentity?.since ?? 0);
    if (newest === undefined || newest.index < known || this.#stopped) return;
    // An address at which a member has just answered is more recent than the address that a peer reports for it.
    const current = new Map(Object.entries(newest.addresses));
    for (const [at, { place }] of discovered)
      if (place !== null && current.has(place.id)) current.set(place.id, at);
    // The node may be added again, so it must accept connections from the current members.
    for (const [id, address] of current)
      if (id !== node.id && address !== null) setPeerAddress(network, id as NodeId, address);
    if (memberIdentity !== null && !Object.hasOwn(newest.addresses, node.id)) this.#leave();
  }

  /**
   * Looks for `members` at the addresses from DNS, since all addresses may have changed at once, and gives the network
   * each address that it finds. Returns the nodes of this cluster that answered, by address.
   */
  async #discoverMembers(members: readonly NodeId[]): Promise<ReadonlyMap<string, PeerInfo>> {
    const { network, record, discover } = this.#options;
    const found = new Map<string, PeerInfo>();
    const identity = record.memberIdentity?.identity;
    // Clusters that were adopted from legacy data have no identity that would tell them apart.
    if (identity === undefined || identity === '') return found;
    const probe = async (address: string): Promise<void> => {
      const who = await this.#requestInfo(address);
      if (who?.place?.identity !== identity || this.#stopped) return;
      found.set(address, who);
      const { id } = who.place;
      if (members.includes(id) && !isConnected(network, id)) setPeerAddress(network, id, address);
    };
    await Promise.all((await discover()).map(probe));
    return found;
  }

  async #requestInfo(address: string | undefined): Promise<PeerInfo | null> {
    if (address === undefined) return null;
    try {
      return parsePeerInfo(unlessRefused(await this.#options.network.ask(address, { ask: 'who' })));
    } catch {
      return null;
    }
  }
}

export function membersOf({ voters, outgoing, learners }: Configuration): readonly NodeId[] {
  return [...new Set([...voters, ...outgoing, ...learners])];
}

/**
 * Whether this node is the only voter. In that case no other node can lead, so this node need not wait for an election
 * timeout.
 */
function isSoleVoter(id: NodeId, { voters, outgoing }: Configuration): boolean {
  return voters.length === 1 && voters[0] === id && outgoing.length === 0;
}
