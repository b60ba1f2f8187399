import type { Clock, Random } from '@seaworthy/core';

import type { Remedies } from '../util/remedies.ts';
import {
  describe,
  describeMode,
  directoryIdsOf,
  sorted,
  type Responder,
  type Unreachable,
} from './bootstrap-answers.ts';
import { MembershipError } from './errors.ts';
import { expectsTooFew, formsAlone } from './lone-flags.ts';
import { randomId, isNamed, roleOfUnstarted } from './member-id.ts';
import type { MemberIdentity } from './member-record.ts';
import { whoIsMissing } from './orchestration/orchestrator.ts';
import {
  parseAdmission,
  parsePeerInfo,
  unlessRefused,
  type Change,
  type PeerRequest,
  type PeerInfo,
} from './peer-requests.ts';

/** How a node without data finds or forms its cluster. */
export type BootstrapMode =
  /** A static list of all founders by name, including this node. */
  | { readonly kind: 'listed'; readonly members: ReadonlyMap<string, string> }
  /**
   * Discovery, at addresses that may change. Once at least `count` nodes have been found, all of them form the cluster.
   */
  | {
      readonly kind: 'expected';
      readonly count: number;
      readonly find: () => Promise<readonly string[]>;
      /**
       * The names of the nodes that an orchestrator wants to run. All of them must be found before a cluster is formed.
       */
      readonly wanted?: (() => Promise<readonly string[]>) | undefined;
    }
  /** The node joins an existing cluster, which it reaches at one of these addresses. */
  | {
      readonly kind: 'joining';
      readonly addresses: readonly string[];
      readonly role: 'voter' | 'learner';
      readonly replaces: string | null;
    }
  /** The node waits for a leader's invitation. */
  | { readonly kind: 'invited' };

export interface BootstrapOptions {
  readonly name: string;
  readonly directoryId: string;
  /** Where peers reach this node. */
  readonly address: () => string;
  readonly mode: BootstrapMode;
  /** Whether a listed node joins a running cluster that does not know it. If false, the node refuses to start. */
  readonly listAddsMembers: boolean;
  readonly remedies: Remedies;
  readonly send: (address: string, request: PeerRequest, timeoutMs?: number) => Promise<unknown>;
  readonly timeouts: { readonly changeMs: number };
  readonly clock: Clock;
  readonly random: Random;
  /** Called whenever the reason for the node's wait changes. */
  readonly onWaiting: (what: string) => void;
  /**
   * If this is set, the bootstrap does not form a new cluster. At the point where it would, it calls this function and
   * ends, and the program restores a backup instead. The restored cluster has one member, so the other listed nodes
   * join it.
   */
  readonly onNewCluster?: (() => void) | undefined;
  /** Called when the node has found no cluster and would be a founder. It throws if the node must not be one. */
  readonly assertMayFound?: () => void;
}

const PAUSE_MS = 250;
/** The shorter pause between rounds once all other nodes respond, because agreement is then near. */
const SHORT_PAUSE_MS = 50;
const VOTER = 'voter';

/**
 * Cluster bootstrap for a node without data. To prevent split brain, a new cluster is formed only when every
 * founder has been seen without data, since a node with data may belong to an existing cluster. The founder
 * with the smallest name then decides, and the others adopt its decision. If a cluster exists, the node
 * requests admission.
 */
export class Bootstrap {
  readonly #options: BootstrapOptions;
  #mode: BootstrapMode;
  /** The directory ids, by name, of the empty nodes with which this node would form a cluster. */
  #sees: Readonly<Record<string, string>>;
  /** The most recent member of an existing cluster that answered this node. */
  #metMember: Responder | null = null;
  /** The address of a member that has claimed this node for its cluster, for as long as it answers as a member. */
  #claimant: string | null = null;
  #waitReason = '';
  #stopped = false;
  #pauseMs = PAUSE_MS;
  #wake: () => void = () => undefined;

  constructor(options: BootstrapOptions) {
    this.#options = options;
    this.#mode = options.mode;
    this.#sees = { [options.name]: options.directoryId };
  }

  /** The founders that this node expects, as reported to peers: their names or their number. */
  get party(): PeerInfo['party'] {
    const mode = this.#mode;
    if (mode.kind === 'listed') return [...mode.members.keys()].sort();
    return mode.kind === 'expected' ? mode.count : null;
  }

  get waitsFor(): string | null {
    return this.#waitReason === '' ? null : this.#waitReason;
  }

  get sees(): Readonly<Record<string, string>> {
    return this.#sees;
  }

  /** Switches to joining the cluster that sent an invitation. */
  invite(mode: Extract<BootstrapMode, { kind: 'joining' }>): void {
    this.#mode = mode;
    this.#wake();
  }

  /**
   * Notes that the cluster of the node at `address` counts this node as a member. The other nodes that the flags name
   * may all have been replaced, so this may be the only sign of that cluster.
   */
  onClaim(address: string): void {
    const mode = this.#mode;
    if ((mode.kind === 'listed' || mode.kind === 'expected') && !formsAlone(mode)) this.#claimant = address;
  }

  stop(): void {
    this.#stopped = true;
    this.#wake();
  }

  /**
   * Resolves with the node's identity, or null if stopped. Rejects with a {@link MembershipError} that names
   * the remedy.
   */
  async run(): Promise<MemberIdentity | null> {
    while (!this.#stopped) {
      const memberIdentity = await this.#round();
      if (memberIdentity !== null) return memberIdentity;
      await this.#pause();
    }
    return null;
  }

  async #round(): Promise<MemberIdentity | null> {
    const addresses = await this.#addresses();
    if (addresses === null) {
      this.#sees = directoryIdsOf(this.#options, []);
      this.#pauseMs = PAUSE_MS;
      return null;
    }
    const answers = await Promise.all(addresses.map((address) => this.#requestInfo(address)));
    const met = answers.filter((answer): answer is Responder => 'who' in answer);
    const silent = answers.filter((answer): answer is Unreachable => 'why' in answer);
    const others = met.filter(({ who }) => who.life !== this.#options.directoryId);
    const named = this.#settledAmong(others);
    const settled =
      named.length > 0 || this.#claimant === null ? named : await this.#askClaimant(this.#claimant);
    this.#metMember = settled[0] ?? this.#metMember;
    const doubt = this.#whyDataMayExist(others, silent);
    // The founder that decides may get different addresses from DNS than this node does. A node that suspects existing
    // data therefore reports that it sees no peers, which keeps the deciding founder from forming a cluster with it.
    this.#sees = directoryIdsOf(this.#options, doubt === null ? others : []);
    this.#pauseMs = others.length > 0 && silent.length === 0 ? SHORT_PAUSE_MS : PAUSE_MS;
    if (formsAlone(this.#options.mode) && others.length > 0)
      throw expectsTooFew(others.map(({ who }) => who.name));
    if (settled.length > 0) return await this.#enter(settled, others);
    if (doubt !== null) return this.#wait(doubt);
    switch (this.#mode.kind) {
      case 'listed':
        this.#options.assertMayFound?.();
        return this.#beginListed(this.#mode.members, others, silent);
      case 'expected': {
        this.#options.assertMayFound?.();
        const { count, wanted } = this.#mode;
        const missing = wanted === undefined ? null : await whoIsMissing(wanted, Object.keys(this.#sees));
        return missing === null ? this.#beginExpected(count, met, others) : this.#wait(missing);
      }
      case 'joining':
        return this.#wait(`waits for a member of the cluster: ${describe(silent, others)}`);
      case 'invited':
        return this.#wait(`waits to be added: seaworthy member add ${this.#options.address()}`);
    }
  }

  /**
   * The responders that are members of an existing cluster. Under an orchestrator, members of a lost cluster are left
   * out if the cluster that was recovered from it answers too.
   */
  #settledAmong(others: readonly Responder[]): readonly Responder[] {
    const settled = others.filter(({ who }) => who.place?.removed === false);
    if (this.#mode.kind !== 'expected' || this.#mode.wanted === undefined) return settled;
    const lost = new Set(settled.map(({ who }) => who.place?.succeeds?.identity));
    return settled.filter(({ who }) => !lost.has(who.place?.identity));
  }

  async #askClaimant(address: string): Promise<readonly Responder[]> {
    const answer = await this.#requestInfo(address);
    if ('who' in answer && answer.who.place?.removed === false) return [answer];
    this.#claimant = null;
    return [];
  }

  /**
   * If a cluster may already exist, this node must not form a new one. Returns the reason and the remedy in that case,
   * and otherwise null.
   */
  #whyDataMayExist(others: readonly Responder[], silent: readonly Unreachable[]): string | null {
    const { kind } = this.#mode;
    if (kind === 'joining' || kind === 'invited') return null;
    const removed = others.find(({ who }) => who.place?.removed === true);
    if (removed !== undefined)
      return (
        `waits because ${removed.who.name} at ${removed.address} has data of a cluster that removed it. ` +
        `${this.#options.remedies.joinInstead}; or, for a new cluster, empty the directory of that node`
      );
    if (kind === 'listed') return null;
    // An address drops out of DNS while its node moves to another machine, but the data still exist.
    if (this.#metMember !== null)
      return (
        `waits for the cluster of ${this.#metMember.who.name} at ${this.#metMember.address}, of which no member answers now. ` +
        'Start its members; or, if their data are gone for good, restart this node to allow a new cluster'
      );
    if (silent.length > 0)
      return (
        `waits for every address of the DNS name, because a node there may have data of an existing cluster: ${describe(silent, [])}. ` +
        'Start each such node; or, if it is gone for good, remove its address from the name'
      );
    return null;
  }

  /** The addresses to probe; null if the DNS lookup failed, so that the other nodes are unknown. */
  async #addresses(): Promise<readonly string[] | null> {
    const mode = this.#mode;
    switch (mode.kind) {
      case 'listed':
        return [...mode.members]
          .filter(([name]) => name !== this.#options.name)
          .map(([, address]) => address);
      case 'joining':
        return mode.addresses;
      case 'invited':
        return [];
      case 'expected':
        try {
          return await mode.find();
        } catch (error) {
          return this.#wait(`waits because the DNS lookup of the other nodes failed: ${reasonOf(error)}`);
        }
    }
  }

  async #requestInfo(address: string): Promise<Responder | Unreachable> {
    try {
      return {
        address,
        who: parsePeerInfo(unlessRefused(await this.#options.send(address, { ask: 'who' }))),
      };
    } catch (error) {
      const reason = reasonOf(error);
      const state = error instanceof MembershipError ? 'is not ready' : 'does not respond';
      return { address, why: reason.startsWith(address) ? reason : `${address} ${state}: ${reason}` };
    }
  }

  /** Forms a cluster of all listed nodes, once each has been seen without data. */
  #beginListed(
    members: ReadonlyMap<string, string>,
    others: readonly Responder[],
    silent: readonly Unreachable[],
  ): MemberIdentity | null {
    if (silent.length > 0)
      return this.#wait(
        `waits for all initial members (${[...members.keys()].join(', ')}) to start the cluster: ${describe(silent, [])}`,
      );
    const names = JSON.stringify(this.party);
    const other = others.find(({ who }) => JSON.stringify(who.party) !== names);
    if (other !== undefined)
      return this.#wait(
        `waits because ${other.who.name} at ${other.address} was started with another list of members: ` +
          `${describeMode(other.who.party)} there, ${describeMode(this.party)} here`,
      );
    const wrong = [...members].find(
      ([name]) => name !== this.#options.name && !others.some(({ who }) => who.name === name),
    );
    if (wrong !== undefined)
      return this.#wait(`waits for ${wrong[0]}, but another node answers at ${wrong[1]}`);
    return this.#begin(others, new Map(members));
  }

  /**
   * Forms a cluster of all discovered nodes, once there are at least `count` and all see the same set. Nodes beyond
   * `count` are founders too, because otherwise there could be enough of them left to form a second cluster.
   */
  #beginExpected(
    count: number,
    met: readonly Responder[],
    others: readonly Responder[],
  ): MemberIdentity | null {
    const names = Object.keys(this.#sees);
    const directoryIds = new Set(others.map(({ who }) => who.life));
    const found = `waits${count > 1 ? ` for ${count} nodes` : ''} to start the cluster; found: ${names.join(', ')}`;
    if (directoryIds.size + 1 !== names.length)
      return this.#wait(`${found}; two of them have the same name: give each its own --node-id`);
    if (names.length < count) return this.#wait(found);
    const other = others.find(({ who }) => who.party !== count);
    if (other !== undefined)
      return this.#wait(
        `${found}; ${other.who.name} at ${other.address} was started differently: ` +
          `${describeMode(other.who.party)} there, ${describeMode(count)} here. Give all the same --cluster and --expect`,
      );
    const ownView = sorted(this.#sees);
    if (others.some(({ who }) => sorted(who.sees) !== ownView))
      return this.#wait(
        `${found}; not all of them have found each other yet. If this continues, see their logs for what they are waiting for`,
      );
    // Prefer this node's address from DNS, which is the one that the other nodes use.
    const own = met.find(({ who }) => who.life === this.#options.directoryId)?.address;
    const addresses = new Map([[this.#options.name, own ?? this.#options.address()]]);
    for (const { who, address } of others) addresses.set(who.name, address);
    return this.#begin(others, addresses);
  }

  #begin(others: readonly Responder[], addresses: ReadonlyMap<string, string>): MemberIdentity | null {
    const { name, directoryId, random } = this.#options;
    const names = [name, ...others.map(({ who }) => who.name)].sort();
    const [first] = names;
    if (first !== name) return this.#wait(`waits for ${first} to start the cluster`);
    if (this.#options.onNewCluster !== undefined) {
      this.stop();
      this.#options.onNewCluster();
      return null;
    }
    const directoryIds = others.map(({ who }) => [who.name, who.life] as const);
    const founders = Object.fromEntries<string>([[name, directoryId], ...directoryIds]);
    return this.#found(randomId(random), founders, Object.fromEntries(addresses));
  }

  #found(
    identity: string,
    founders: MemberIdentity['founders'],
    addresses: MemberIdentity['addresses'],
  ): MemberIdentity {
    const { name } = this.#options;
    return {
      id: name as MemberIdentity['id'],
      identity,
      founders,
      addresses,
      since: 0,
      wants: VOTER,
      replaces: null,
      names: Object.keys(founders),
      removed: false,
    };
  }

  /**
   * Adopts the existing cluster's identity if this node is one of its founders; otherwise requests admission.
   */
  async #enter(settled: readonly Responder[], others: readonly Responder[]): Promise<MemberIdentity | null> {
    const { name, directoryId } = this.#options;
    const identities = new Set(settled.map(({ who }) => who.place?.identity));
    if (identities.size > 1) {
      const list = settled.map(
        ({ address, who }) => `${who.name} at ${address}: ${who.place?.identity || 'old'}`,
      );
      throw new MembershipError(
        'born_apart',
        `the listed nodes belong to different clusters (${list.join('; ')}); list only the nodes of one cluster`,
      );
    }
    const known = settled.map(({ who }) => who.members).filter((members) => members !== null);
    const newest = known.sort((a, b) => b.index - a.index)[0] ?? null;
    const memberIdentity = settled
      .map(({ who }) => who.place)
      .find((it) => it?.founders[name] === directoryId);
    if (memberIdentity && (newest === null || name in newest.addresses)) {
      const reported = settled.flatMap(({ who }) => Object.entries(who.members?.addresses ?? {}));
      const addresses = reported.filter((entry): entry is [string, string] => entry[1] !== null);
      // Keep the discovered addresses too. Until the log has them, the founders could otherwise reach each other only
      // with the help of the founder that decided.
      const { identity, founders } = memberIdentity;
      const met =
        this.#mode.kind === 'expected' ? others.filter(({ who }) => founders[who.name] === who.life) : [];
      const discovered = met.map(({ who, address }) => [who.name, address] as const);
      return this.#found(identity, founders, Object.fromEntries([...discovered, ...addresses]));
    }
    const mode = this.#mode;
    const members = Object.keys(newest?.addresses ?? settled[0]?.who.place?.founders ?? {});
    if (mode.kind === 'listed' && members.length === 0)
      return this.#wait(
        `waits for a member that knows the others: ${settled.map(({ who }) => who.name).join(', ')} ${settled.length > 1 ? 'are' : 'is'} still joining`,
      );
    const isAwaited = ([id, at]: readonly [string, string | null]): boolean =>
      roleOfUnstarted(id) !== null && at === this.#options.address();
    const isExpected =
      members.some((id) => isNamed(id, name)) || Object.entries(newest?.addresses ?? {}).some(isAwaited);
    const mayJoin = this.#options.listAddsMembers || this.#options.onNewCluster !== undefined;
    if (mode.kind === 'listed' && !isExpected && !mayJoin)
      throw new MembershipError(
        'contradiction',
        `this node has no data and is not a member of the running cluster: its members are ${members.join(', ')}. ` +
          `To add it, start it with --join ${settled[0]?.address} instead of --cluster`,
      );
    return await this.#requestAdmission(settled, mode.kind === 'joining' ? mode : null);
  }

  async #requestAdmission(
    settled: readonly Responder[],
    mode: Extract<BootstrapMode, { kind: 'joining' }> | null,
  ): Promise<MemberIdentity | null> {
    const { name, directoryId, address, send, timeouts } = this.#options;
    const role = mode?.role ?? VOTER;
    const replaces = mode?.replaces ?? null;
    const change: Change = {
      type: 'admit',
      name: name as MemberIdentity['id'],
      life: directoryId,
      address: address(),
      role,
      replaces,
    };
    let why = '';
    for (const { address: member } of settled) {
      try {
        const answer = await send(member, { ask: 'change', relayed: false, change }, timeouts.changeMs);
        const {
          id,
          identity,
          index,
          addresses,
          names,
          replaces: old,
        } = parseAdmission(unlessRefused(answer));
        return {
          id,
          identity,
          founders: {},
          addresses,
          since: index,
          wants: role,
          replaces: old,
          names,
          removed: false,
        };
      } catch (error) {
        if (error instanceof MembershipError && FINAL.has(error.code)) throw error;
        why = `${member}: ${reasonOf(error)}`;
      }
    }
    return this.#wait(`is trying to join the cluster; not yet possible: ${why}`);
  }

  #wait(what: string): null {
    if (what !== this.#waitReason) this.#options.onWaiting(what);
    this.#waitReason = what;
    return null;
  }

  async #pause(): Promise<void> {
    await new Promise<void>((resolve) => {
      const cancel = this.#options.clock.schedule(this.#pauseMs, resolve);
      this.#wake = () => {
        cancel();
        resolve();
      };
      if (this.#stopped) this.#wake();
    });
  }
}

/** Refusals that a retry cannot fix. */
const FINAL: ReadonlySet<string> = new Set(['not_joinable', 'member_not_found', 'invalid_request']);

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
