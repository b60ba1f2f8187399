import {
  RaftError,
  type Clock,
  type Configuration,
  type MembershipChange,
  type NodeId,
  type RaftNode,
  type Random,
} from '@seaworthy/core';

import { pause } from '../util/pause.ts';
import type { Remedies } from '../util/remedies.ts';
import { MembershipError, type ChangeRefusal } from './errors.ts';
import { whyAdmitsNobody, type ListEntry } from './lone-flags.ts';
import { isNamed, laterId, nameOf, roleOfUnstarted, started, startedId, unstartedId } from './member-id.ts';
import { findMember, listMembers, type MemberList, type MemberStatus } from './member-list.ts';
import type { MemberIdentity } from './member-record.ts';
import {
  parsePeerInfo,
  unlessRefused,
  type Admission,
  type Change,
  type PeerRequest,
  type PeerInfo,
} from './peer-requests.ts';
import type { PeerTimeouts } from './peer-timeouts.ts';
import type { MemberFacts } from './peers.ts';
import { assertDispensable, refusalFor } from './refusals.ts';
import type { MembershipOptions } from './types.ts';

export interface MemberChangesOptions extends Pick<MembershipOptions, 'name' | 'mode'> {
  readonly clusterId: string;
  readonly node: Pick<
    RaftNode<unknown>,
    'id' | 'inspect' | 'status' | 'changeMembership' | 'transferLeadership'
  >;
  readonly memberIdentity: () => MemberIdentity;
  readonly remedies: Remedies;
  readonly timeouts: PeerTimeouts;
  readonly clock: Clock;
  readonly random: Random;
  readonly send: (address: string, request: PeerRequest, timeoutMs?: number) => Promise<unknown>;
  readonly addressOf: (member: NodeId) => string | null;
  readonly factsOf: (member: NodeId) => Partial<MemberFacts>;
  readonly whyTooSmall?: ((stateMemory: number) => string | null) | undefined;
  /** Runs a change that an operator has asked for, and that ends this node's leadership if it resolves with true. */
  readonly aroundTransfer: (transfer: () => Promise<boolean>) => Promise<boolean>;
}

const RETRY_MS = 50;
/**
 * Every node keeps dialling each unstarted member, and every change logs the whole configuration, so hundreds of them
 * would exhaust a small node. Other members need no such limit, because each of them takes a running node.
 */
export const MAX_UNSTARTED = 32;

/** Executes membership changes on the leader, and forwards them to the leader on a follower. */
export class MemberChanges {
  readonly #options: MemberChangesOptions;

  constructor(options: MemberChangesOptions) {
    this.#options = options;
  }

  /**
   * Executes a change, or rejects with a {@link MembershipError}. A change that a follower has `relayed` is not
   * forwarded again.
   */
  async execute(change: Change, relayed = false): Promise<unknown> {
    const { node, send, addressOf, timeouts, memberIdentity } = this.#options;
    const { role, leader } = node.status();
    if (role === 'leader') return await this.#lead(change);
    const address = leader === null ? null : addressOf(leader);
    if (relayed || leader === null || address === null) {
      // If there is no leader to ask, return this node's own list.
      if (!relayed && change.type === 'list') return this.#list();
      throw new MembershipError('no_leader', `${node.id} knows no leader: ${this.#whyNone()}`);
    }
    const { identity } = memberIdentity();
    const timeoutMs = change.type === 'add' ? timeouts.additionMs : timeouts.changeMs;
    try {
      return unlessRefused(
        await send(address, { ask: 'change', relayed: true, identity, change }, timeoutMs),
      );
    } catch (error) {
      // The leader may have been removed a moment ago.
      if (change.type === 'list') return this.#list();
      if (error instanceof MembershipError) throw error;
      throw new MembershipError(
        'outcome_unknown',
        `the leader, ${leader}, did not respond: ${String(error)}`,
      );
    }
  }

  async #lead(change: Change): Promise<unknown> {
    switch (change.type) {
      case 'list':
        return this.#list();
      case 'admit':
        return await this.#admit(change);
      case 'add':
        return await this.#add(change);
      case 'move':
        return await this.#move(this.#find(change.id), change.address);
      case 'promote':
        return await this.#promote(change);
      case 'remove':
        return await this.#remove(this.#find(change.id));
      case 'lead':
        return await this.#transferLeadership(change.to);
    }
  }

  #list(): MemberList {
    const { clusterId, node, memberIdentity, factsOf } = this.#options;
    const status = node.status();
    const leader = status.role === 'leader' ? node.id : null;
    const members = listMembers(status, leader, factsOf, (id) => this.#whereIs(id));
    return { cluster: clusterId, identity: memberIdentity().identity, leader, members };
  }

  /** Adds a node without data as a learner. All checks run before anything changes. */
  async #admit({
    name,
    life: directoryId,
    address,
    role,
    replaces,
  }: Extract<Change, { type: 'admit' }>): Promise<Admission> {
    const namesakes = (): NodeId[] => this.#members().filter((id) => isNamed(id, name));
    const predecessors = namesakes();
    const who = await this.#requestInfo(address);
    if (who.life !== directoryId || who.name !== name)
      throw new MembershipError(
        'node_unreachable',
        `${name} advertises the peer address ${address}, but ${who.name} answers there; correct ${this.#options.remedies.advertisedAddress}`,
      );
    this.#assertLargeEnough(who);
    // With this code the node keeps asking, so it joins as soon as the leader's flags have been corrected.
    await this.#assertMayGrow('change_in_progress', [name, address]);
    // The member to replace may have left since the invitation.
    const wanted = replaces === null ? null : findMember(this.#members(), replaces);
    const unstarted = this.#unstartedAt(address, wanted);
    const replaced = wanted === unstarted ? null : wanted;
    for (const id of predecessors) if (id !== replaced) await this.#assertGone(id, name, directoryId);
    // A node with this name may have been a member before, so the new member gets a suffixed id. Only founders use
    // their plain name as their id.
    const id = unstarted === null ? laterId(name, directoryId) : startedId(name, unstarted);
    if (roleOfUnstarted(id) !== null)
      throw new MembershipError(
        'not_joinable',
        `${name} is reserved for members that have not been started yet; choose another ${this.#options.remedies.nodeId}`,
      );
    await this.#apply(() => {
      // Predecessors that vote are removed when this node is promoted. Predecessors that are learners can be removed
      // now.
      const { learners, addresses } = this.#configuration();
      const staying = this.#staying();
      const useless = predecessors.filter(
        (old) => old !== id && learners.includes(old) && staying.includes(old),
      );
      const isThere = learners.includes(id) && addresses[id] === address;
      // The node sent two requests, and the other request has already replaced the unstarted member.
      if (unstarted !== null && !learners.includes(unstarted)) return [];
      // Another node with this name was added meanwhile. The joining node may have died while it waited, and the other
      // node may be its successor, so change nothing. If the joining node is alive, it will retry.
      if (namesakes().some((other) => other !== id && !predecessors.includes(other))) return [];
      if (unstarted !== null) useless.push(unstarted);
      return [
        ...(isThere ? [] : [{ type: 'add-learner', id, address } as const]),
        ...useless.map((old) => ({ type: 'remove', id: old }) as const),
      ];
    });
    if (!this.#members().includes(id))
      throw new MembershipError('change_in_progress', `${name} is already being added`);
    return {
      id,
      identity: this.#options.memberIdentity().identity,
      index: this.#options.node.inspect().view.configurationIndex,
      addresses: this.#addresses(),
      names: [...new Set([...this.#options.memberIdentity().names, name])],
      replaces: role === 'voter' ? replaced : null,
    };
  }

  async #assertMayGrow(code: ChangeRefusal, newcomer: ListEntry): Promise<void> {
    const members = started(this.#members()).map((id) => [nameOf(id), this.#whereIs(id)] as const);
    const why = await whyAdmitsNobody(this.#options, members, newcomer);
    if (why !== null) throw new MembershipError(code, why);
  }

  #assertLargeEnough({ name, stateMemory }: PeerInfo): void {
    const why = stateMemory === undefined ? null : (this.#options.whyTooSmall?.(stateMemory) ?? null);
    if (why !== null) throw new MembershipError('not_joinable', `${name} ${why}`);
  }

  /** The members that remain once the change in progress, if any, is complete. */
  #staying(): readonly NodeId[] {
    const { target, voters, learners } = this.#configuration();
    const after = target ?? { voters, learners };
    return [...after.voters, ...after.learners];
  }

  /**
   * A delayed change must not re-add a member that has been removed meanwhile. That node has stopped, so the cluster
   * would count on a vote that never comes.
   */
  #assertStays(id: NodeId): void {
    if (!this.#staying().includes(id))
      throw new MembershipError('member_not_found', `${id} was removed, or is about to be`);
  }

  /** Returns the unstarted member that was added in advance for the node at `address`, if there is one. */
  #unstartedAt(address: string, wanted: NodeId | null): NodeId | null {
    if (wanted !== null && roleOfUnstarted(wanted) !== null) return wanted;
    const { learners, addresses } = this.#configuration();
    return learners.find((id) => roleOfUnstarted(id) !== null && addresses[id] === address) ?? null;
  }

  /** Two running nodes with one name would keep replacing each other, so the predecessor must be gone. */
  async #assertGone(id: NodeId, name: string, directoryId: string): Promise<void> {
    const { node, addressOf } = this.#options;
    const taken = new MembershipError(
      'not_joinable',
      `${id} is already a running member at ${addressOf(id) ?? 'an unknown address'}; give the new node a ${this.#options.remedies.nodeId} other than ${name}`,
    );
    if (id === node.id) throw taken;
    const address = addressOf(id);
    const who = address === null ? null : await this.#requestInfo(address).catch(() => null);
    if (who !== null && this.#isMember(who, id) && who.life !== directoryId) throw taken;
    if (this.#isActive(id) && who === null)
      throw new MembershipError(
        'change_in_progress',
        `${id} was active a moment ago and may still be running`,
      );
  }

  /** Invites the node that waits at an address. */
  async #add({ address, role, replaces, unstarted }: Extract<Change, { type: 'add' }>): Promise<unknown> {
    if (replaces !== null) this.#find(replaces);
    const mayCome = unstarted === true && replaces === null;
    const who = await this.#requestInfo(address).catch((error: unknown) => {
      if (mayCome && error instanceof MembershipError && error.code === 'node_unreachable') return null;
      throw error;
    });
    await this.#assertMayGrow('not_joinable', [who?.name ?? null, address]);
    if (who === null) return await this.#expect(address, role);
    const { identity } = this.#options.memberIdentity();
    if (who.place !== null)
      throw new MembershipError(
        'not_joinable',
        who.place.identity === identity && !who.place.removed
          ? `${who.place.id} at ${address} is already a member`
          : `${who.name} at ${address} has data of ${who.place.removed ? 'a cluster that removed it' : 'another cluster'}; ` +
              'start it with an empty directory',
      );
    // When an unstarted member is invited, no operator is waiting to see a refusal. Whether its node has enough memory
    // is therefore checked only at admission, where the node itself receives the refusal.
    if (replaces === null || roleOfUnstarted(replaces) === null) this.#assertLargeEnough(who);
    const addresses = Object.values(this.#addresses());
    const answer = unlessRefused(
      await this.#reach(address, { ask: 'join', addresses, role, replaces }, this.#options.timeouts.changeMs),
    );
    return this.#added((answer as { id: NodeId }).id);
  }

  #added(id: NodeId): { readonly member: MemberStatus } {
    const member = this.#list().members.find((candidate) => candidate.id === id);
    if (member === undefined) throw new MembershipError('change_in_progress', `${id} has not been added yet`);
    return { member };
  }

  /**
   * Adds a member whose node has not been started yet. Whatever its intended role, it is a learner until its node
   * starts, so that no quorum depends on it.
   */
  async #expect(address: string, role: 'voter' | 'learner'): Promise<unknown> {
    const id = unstartedId(role, this.#options.random);
    await this.#apply(() => {
      this.#assertFree(address, id);
      if (this.#members().filter((other) => roleOfUnstarted(other) !== null).length >= MAX_UNSTARTED)
        throw new MembershipError(
          'not_joinable',
          `${MAX_UNSTARTED} members have not been started yet, which is the limit; start or remove one of them`,
        );
      return [{ type: 'add-learner', id, address }];
    });
    return this.#added(id);
  }

  /** Throws if another member has this address. */
  #assertFree(address: string, id: NodeId): void {
    const other = this.#members().find((each) => each !== id && this.#whereIs(each) === address);
    if (other !== undefined)
      throw new MembershipError('not_joinable', `the member ${other} already has the address ${address}`);
  }

  /**
   * Changes a member's address in the log. Does nothing for a running member, because the address that the member
   * itself reports takes precedence.
   */
  async #move(id: NodeId, address: string): Promise<MemberList> {
    await this.#apply(() => {
      this.#assertStays(id);
      this.#assertFree(address, id);
      const { voters, addresses } = this.#configuration();
      if (id === this.#options.node.id || this.#isActive(id) || addresses[id] === address) return [];
      return [{ type: voters.includes(id) ? 'add-voter' : 'add-learner', id, address }];
    });
    return this.#list();
  }

  /**
   * Promotes a learner to voter. The same change removes the learner's predecessors, and the member that it replaces.
   */
  async #promote({ id: wanted, replaces }: Extract<Change, { type: 'promote' }>): Promise<MemberList> {
    const id = this.#find(wanted);
    const answers = await this.#answers(id);
    // If an unresponsive member is already a voter, change nothing. Other members with the same name are its
    // successors, and must not be removed.
    if (!answers && this.#configuration().voters.includes(id)) return this.#list();
    if (!answers)
      throw new MembershipError(
        'node_unreachable',
        `${id} does not respond; an unresponsive voter would endanger the majority`,
      );
    await this.#apply(() => {
      this.#assertStays(id);
      const { voters } = this.#configuration();
      // Admission has already checked that this member's predecessors are gone.
      const leaving = this.#staying().filter(
        (other) => other !== id && (other === replaces || isNamed(other, nameOf(id))),
      );
      return [
        ...(voters.includes(id) ? [] : [{ type: 'add-voter', id } as const]),
        ...leaving.map((other) => ({ type: 'remove', id: other }) as const),
      ];
    });
    return this.#list();
  }

  async #remove(id: NodeId): Promise<MemberList> {
    const others = this.#configuration().voters.filter((voter) => voter !== id);
    const answers = await Promise.all(others.map((voter) => this.#answers(voter)));
    const silent = others.filter((_, position) => answers[position] === false);
    await this.#apply(() => {
      // Check against the current voters, because another removal may have come first. Two removals that are each
      // harmless can together cost the majority.
      assertDispensable(id, this.#configuration().voters, silent);
      return this.#members().includes(id) ? [{ type: 'remove', id }] : [];
    });
    return this.#list();
  }

  async #transferLeadership(to: string | null): Promise<{ leader: string | null }> {
    const { node, aroundTransfer } = this.#options;
    const transferee = to === null ? undefined : this.#find(to);
    if (transferee === node.id) return { leader: node.id };
    if (transferee !== undefined && !this.#configuration().voters.includes(transferee))
      throw new MembershipError(
        'invalid_request',
        `${transferee} is not a voter, so it cannot become leader`,
      );
    if (transferee !== undefined && !this.#isActive(transferee))
      throw new MembershipError(
        'node_unreachable',
        `${transferee} does not respond, so it cannot become leader`,
      );
    const handed = await aroundTransfer(() => node.transferLeadership(transferee));
    if (!handed)
      throw new MembershipError(
        'change_in_progress',
        `${transferee === undefined ? 'no other voter took' : `${transferee} did not take`} over in time; ${node.id} remains the leader`,
      );
    return { leader: await this.#nextLeader() };
  }

  /** Waits until this node knows the new leader; null on timeout. */
  async #nextLeader(): Promise<string | null> {
    const { node, clock, timeouts } = this.#options;
    const end = clock.monotonicNow() + timeouts.busyMs;
    while (node.status().leader === null && clock.monotonicNow() < end) await pause(clock, RETRY_MS);
    return node.status().leader;
  }

  /** Changes the configuration. A change that removes the leader also transfers the leadership. */
  async #apply(changes: () => readonly MembershipChange[]): Promise<void> {
    const { node, aroundTransfer } = this.#options;
    if (changes().some(({ type, id }) => type === 'remove' && id === node.id))
      await aroundTransfer(() => this.#applyWhenFree(changes).then(() => !this.#staying().includes(node.id)));
    else await this.#applyWhenFree(changes);
  }

  /**
   * If another change is in progress, this retries for a while. `changes` is evaluated on each attempt, because the
   * earlier change may have been a duplicate of this one.
   */
  async #applyWhenFree(changes: () => readonly MembershipChange[]): Promise<void> {
    const { node, clock, timeouts } = this.#options;
    const end = clock.monotonicNow() + timeouts.busyMs;
    for (;;) {
      try {
        const left = changes();
        if (left.length > 0) await node.changeMembership(left);
        return;
      } catch (error) {
        if (!(error instanceof RaftError)) throw error;
        // A later change was based on this one, and has taken its place.
        if (error.code === 'superseded') return;
        if (error.code !== 'busy' || clock.monotonicNow() > end) throw refusalFor(error);
      }
      await pause(clock, RETRY_MS);
    }
  }

  async #requestInfo(address: string): Promise<PeerInfo> {
    return parsePeerInfo(unlessRefused(await this.#reach(address, { ask: 'who' })));
  }

  async #reach(address: string, request: PeerRequest, timeoutMs?: number): Promise<unknown> {
    try {
      return await this.#options.send(address, request, timeoutMs);
    } catch (error) {
      throw new MembershipError(
        'node_unreachable',
        `no node found at the peer address ${address} (${error instanceof Error ? error.message : String(error)}). ` +
          this.#options.remedies.reachNode,
      );
    }
  }

  /** Whether a follower answered within an election timeout. */
  #isActive(id: NodeId): boolean {
    return this.#options.node.status().peers.some((peer) => peer.id === id && peer.recentlyActive);
  }

  /**
   * Returns a member's address. For an unresponsive member, this is the address in the log, because the transport is
   * trying several addresses.
   */
  #whereIs(id: NodeId): string | null {
    const { node, addressOf } = this.#options;
    const { addresses } = this.#configuration();
    const isReached = id === node.id || this.#isActive(id) || !Object.hasOwn(addresses, id);
    return (isReached ? null : addresses[id]) ?? addressOf(id);
  }

  /**
   * Asks the member directly whether it is running. A member that died a moment ago still counts as active, and a
   * change that depends on it would hang.
   */
  async #answers(id: NodeId): Promise<boolean> {
    const { node, send, addressOf } = this.#options;
    const address = addressOf(id);
    if (id === node.id) return true;
    if (!this.#isActive(id) || address === null) return false;
    try {
      return this.#isMember(parsePeerInfo(unlessRefused(await send(address, { ask: 'who' }))), id);
    } catch {
      return false;
    }
  }

  /**
   * Compares the cluster identity too, because a node of another cluster may have the same id and may have taken over
   * the member's address.
   */
  #isMember({ place }: PeerInfo, id: NodeId): boolean {
    return place?.id === id && place.identity === this.#options.memberIdentity().identity;
  }

  #configuration(): Configuration {
    return this.#options.node.status().configuration;
  }

  #members(): readonly NodeId[] {
    const { voters, learners, outgoing } = this.#configuration();
    return [...new Set([...voters, ...learners, ...outgoing])];
  }

  #find(wanted: string): NodeId {
    const members = this.#members();
    const found = findMember(members, wanted);
    if (found !== null) return found;
    throw new MembershipError(
      'member_not_found',
      `unknown member ${wanted}; the members are ${members.join(', ')}`,
    );
  }

  #addresses(): Record<string, string> {
    const known = started(this.#members()).map((id) => [id, this.#options.addressOf(id)] as const);
    return Object.fromEntries(known.filter((entry): entry is [NodeId, string] => entry[1] !== null));
  }

  #whyNone(): string {
    const { voters } = this.#configuration();
    return (
      `a majority of the voters ${voters.join(', ')} must be running. If too many of them have lost their data for good, ` +
      this.#options.remedies.recover
    );
  }
}
