import { nodeId, type NodeId } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';
import type { MembershipError } from '@seaworthy/replica/internal';
import type { MemoryTransport } from '@seaworthy/transport-ws/testing';

import type { Fault } from '../plan.ts';
import { canLose } from './disk-quorum.ts';
import { addressOf, hostsIn, namesNoPeer, outgrownExpect, type LaunchMode } from './launch-options.ts';
import { membersOf } from './members.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { StaleDisks, type OperatorActions } from './stale-disks.ts';
import type { World } from './world.ts';

/** The time that an operator takes to react to a server's error message. */
const REACTION_MS = 1_000;
const STARTING_MS = 100;
const RESPONSE_TIMEOUT_MS = 20_000;
/**
 * A new member looks like a leftover until its node has learnt its own id. That takes up to this many round trips and
 * syncs.
 */
const JOINING_ROUNDS = 20;

type FaultOf<Type extends Fault['type']> = Fault & { readonly type: Type };

/** The operators' intention for one host. */
interface HostPlan {
  /** The correct bootstrap flags of its server. */
  readonly usual: LaunchMode;
  /** Whether the node is meant to be a member. */
  readonly wanted: boolean;
  /** Whether the node's removal was requested. The node may not learn of it until later. */
  readonly removable: boolean;
}

/**
 * What the operators do about a server that refused to run. They correct its command (`command`), replace its disk
 * (`disk`), or do nothing because the server should stay out of the cluster (`none`).
 */
type Remedy = 'command' | 'disk' | 'none';

/**
 * Simulated operators: they add and remove nodes during faults, make mistakes, and then follow the server's
 * error messages. No mistake leaves the voters without a majority of intact disks.
 */
export class Operators implements OperatorActions {
  readonly #world: World;
  /** The operators' mistakes with copies of disks. */
  readonly staleDisks: StaleDisks;
  readonly #transport: MemoryTransport;
  readonly #hostPlans = new Map<SimulatedNode, HostPlan>();
  /** When each member first appeared to be a leftover. */
  readonly #leftOverSince = new Map<NodeId, number>();

  constructor(world: World, hasCuts: () => boolean) {
    this.#world = world;
    this.staleDisks = new StaleDisks(world, this, hasCuts);
    this.#transport = world.network.transport(nodeId('operators'), { address: 'operators:1' });
    const expect = outgrownExpect(world.plan);
    for (const node of world.nodes) {
      if (expect !== null && node.launch?.type === 'found') node.launch = { ...node.launch, expect };
      const { launch } = node;
      const usual = launch ?? { type: 'joins', by: world.founders, as: 'voter' };
      this.#hostPlans.set(node, { usual, wanted: launch !== null, removable: false });
    }
  }

  /** Wipes as many of these disks as the quorum can spare, and restarts the servers with the same command. */
  empty({ nodes, forMs }: FaultOf<'emptied-disk'>): void {
    const chosen = new Set<SimulatedNode>();
    for (const node of nodes.flatMap((target) => this.#world.find(target) ?? [])) {
      const isMember = this.#hostPlan(node).wanted && node.state !== 'refused';
      if (isMember && this.#canLose(node, chosen)) chosen.add(node);
    }
    for (const node of chosen) {
      this.recordMistake(`the disk of ${node.id} is emptied`);
      this.kill(node);
      this.#renew(node, forMs);
    }
  }

  /** Restarts a server with a wrong member list. */
  relist({ node: target, list, forMs }: FaultOf<'wrong-list'>): void {
    const world = this.#world;
    const node = world.find(target);
    // Only for nodes with data: an empty node has nothing but the list, and cannot detect the mistake.
    if (node === undefined || !this.isMember(node)) return;
    const members = world.founders;
    this.recordMistake(
      `${node.id} is started with ${list === 'none' ? 'no list' : `a list that is ${list}`}`,
    );
    this.kill(node);
    const others = members.filter((name) => name !== node.host);
    switch (list) {
      case 'none':
        node.launch = { type: 'alone' };
        break;
      case 'old':
        node.launch = { type: 'listed', members: [node.host, ...others.slice(0, 1)] };
        break;
      case 'strange':
        node.launch = { type: 'listed', members: [node.host, ...others, nodeId('stranger')] };
        break;
    }
    world.scheduler.schedule(STARTING_MS, () => node.start());
    world.scheduler.schedule(forMs, () => {
      if (node.state !== 'refused') node.launch = this.#hostPlan(node).usual;
    });
  }

  /** Starts a server on an unused host, to join the cluster. */
  join({ node: number, as, replaces, invited }: FaultOf<'join'>): void {
    const world = this.#world;
    const node = world.nodes[number - 1];
    if (node === undefined || this.#hostPlan(node).wanted) return;
    const usual: LaunchMode = { type: 'joins', by: invited ? [] : this.#someMembers(), as };
    const found = replaces === null || !invited ? undefined : world.find(replaces);
    const replaced = found === node ? undefined : found;
    if (replaced !== undefined) this.#updatePlan(replaced, { removable: true });
    this.#updatePlan(node, { usual, wanted: true, removable: false });
    this.kill(node);
    this.#renew(node, STARTING_MS, replaced);
    world.scheduler.schedule(2 * REACTION_MS, () => this.#namePeer(node));
  }

  /**
   * Follows the advice of a founder that has refused `newcomer` because its flags name no peer. If the founder has
   * admitted a node regardless, its flags stay, and it forms a second cluster when it loses its disk.
   */
  #namePeer(newcomer: SimulatedNode): void {
    const world = this.#world;
    const [founder] = world.nodes;
    if (founder === undefined || !namesNoPeer(this.#hostPlan(founder).usual)) return;
    if (world.nodes.some((node) => node !== founder && node.configuration !== null)) return;
    // A founder that has not formed its cluster yet would wait for the listed node.
    if (founder.configuration === null || founder.state !== 'up')
      return void world.scheduler.schedule(REACTION_MS, () => this.#namePeer(newcomer));
    world.note(`${founder.id} is restarted with a list that names ${newcomer.host}`);
    founder.launch = { type: 'listed', members: [founder.host, newcomer.host] };
    this.#updatePlan(founder, { usual: founder.launch });
    this.kill(founder);
    world.scheduler.schedule(STARTING_MS, () => founder.start());
  }

  /** Requests that a waiting node be added, and retries until it is a member. */
  #inviteLater(node: SimulatedNode, as: 'voter' | 'learner', replaced?: SimulatedNode): void {
    const { disk } = node;
    this.#world.scheduler.schedule(REACTION_MS, () => {
      if (node.disk !== disk || !this.#hostPlan(node).wanted || node.configuration !== null) return;
      const change = { type: 'add', address: addressOf(node.host), role: as, replaces: replaced?.id ?? null };
      // The retry does not ask to replace a member, because that member may have left by then.
      this.#requestChange(change, `add ${node.host}`, () => this.#inviteLater(node, as));
    });
  }

  /** Runs one of the commands `seaworthy member remove`, `promote` and `move-leader`. */
  change({ change, member }: FaultOf<'member'>): void {
    const node = this.#world.find(member);
    if (node === undefined) return;
    switch (change) {
      case 'remove':
        this.#updatePlan(node, { removable: true });
        return this.#requestChange({ type: 'remove', id: node.id }, `remove ${node.id}`);
      case 'promote':
        return this.#requestChange({ type: 'promote', id: node.id, replaces: null }, `promote ${node.id}`);
      case 'lead':
        return this.#requestChange({ type: 'lead', to: node.id }, `move the leader to ${node.id}`);
    }
  }

  /** Sends a membership change to a random server, as the command line does. */
  #requestChange(change: object, what: string, then: () => void = () => undefined): void {
    const world = this.#world;
    const contact = world.find('random');
    if (contact === undefined) return then();
    const report = (outcome: string): void => {
      world.note(`operators ${what}: ${outcome}`);
      then();
    };
    void this.#transport
      .open()
      .then(() =>
        this.#transport.ask(
          addressOf(contact.host),
          { ask: 'change', relayed: false, change },
          RESPONSE_TIMEOUT_MS,
        ),
      )
      .then(
        (answer) => report(JSON.stringify(answer)),
        (error: unknown) => report(String(error)),
      );
  }

  /**
   * Called when a server has exited with a membership error, or was removed (`error` is null). The operators then do
   * what its message advises.
   */
  refused(node: SimulatedNode, error: MembershipError | null): void {
    const world = this.#world;
    world.exercised.refusals++;
    world.note(`${node.id} ends: ${error === null ? 'removed' : `${error.code}: ${error.message}`}`);
    const isCopy = this.staleDisks.isCopy(node);
    this.staleDisks.refused(node);
    if (isCopy) return;
    const remedy = this.#remedyFor(node, error);
    if (remedy === null)
      return world.violate(
        'false-refusal',
        `${node.id} exited without an operator mistake: ${String(error)}`,
      );
    if (remedy === 'none') return this.#updatePlan(node, { wanted: false });
    world.scheduler.schedule(REACTION_MS, () => this.#applyRemedy(node, remedy));
  }

  /** The remedy for a refusal; null if no operator action explains the refusal. */
  #remedyFor(node: SimulatedNode, error: MembershipError | null): Remedy | null {
    const { removable, usual } = this.#hostPlan(node);
    switch (error?.code) {
      case undefined:
      case 'removed':
        return removable ? 'none' : null;
      case 'outdated':
        return node.isSuspect ? 'disk' : null;
      case 'contradiction':
        if (listsUnknownMember(node.launched)) return 'command';
        if (node.launched !== null && namesNoPeer(node.launched) && !namesNoPeer(usual)) return 'command';
        return removable ? 'none' : null;
      case 'member_not_found':
        // The member that this node was meant to replace has already left.
        return isInvited(usual) ? 'command' : null;
      default:
        return null;
    }
  }

  #applyRemedy(node: SimulatedNode, remedy: Exclude<Remedy, 'none'>): void {
    if (node.state !== 'refused') return;
    if (remedy === 'command') {
      node.correct(this.#hostPlan(node).usual);
      node.start();
      return;
    }
    // If a second server runs on a copy of this node's disk, `StaleDisks` deals with it later.
    if (this.staleDisks.hasCopy(node)) return;
    const newest = this.staleDisks.takeNewest(node);
    if (newest === null) return this.#renew(node, 0);
    node.replaceDisk(newest);
    node.start();
  }

  /** Called when a disk is beyond repair. Restarts the server on an empty disk. */
  lost(node: SimulatedNode): void {
    this.#world.scheduler.schedule(REACTION_MS, () => {
      if (node.state === 'lost') this.#renew(node, 0);
    });
  }

  /** The peers accepted a node whose disk may be stale. */
  admitted(node: SimulatedNode): void {
    this.staleDisks.admitted(node);
  }

  /** Completes all operator actions and corrects all mistakes, for the final checks. */
  settle(): void {
    this.staleDisks.settle();
    for (const [node, { usual, wanted }] of this.#hostPlans) {
      if (!wanted) continue;
      if (node.state !== 'refused') node.launch = usual;
      // A member that runs without a list admits no node, and tells the operators to restart it with one.
      const isRunning = node.state === 'up' || node.state === 'starting';
      if (isRunning && node.launched !== null && namesNoPeer(node.launched) && !namesNoPeer(usual))
        this.kill(node);
      node.start();
    }
    this.removeLeftovers();
  }

  /**
   * Periodically removes leftover members, which are members that no host is meant to run. A node that was wiped before
   * its removal leaves such a member behind.
   */
  removeLeftovers(): void {
    this.#world.scheduler.schedule(REACTION_MS, () => this.removeLeftovers());
    const members = this.#world.leader?.configuration?.configuration;
    if (members === undefined) return;
    const wanted = [...this.#hostPlans].filter(([, hostPlan]) => hostPlan.wanted);
    for (const [node] of wanted) this.#repointJoin(node);
    // A node that joins as a voter automatically replaces earlier members with the same name.
    const left = membersOf(members).find((id) =>
      wanted.every(([node, { usual }]) => node.id !== id && !(id.startsWith(node.host) && votes(usual))),
    );
    if (left === undefined) return;
    const { roundTripMs = 0, syncMs = 0 } = this.#world.plan.site ?? {};
    const { nowMs } = this.#world.scheduler;
    const since = this.#leftOverSince.get(left) ?? nowMs;
    this.#leftOverSince.set(left, since);
    if (nowMs - since >= JOINING_ROUNDS * (roundTripMs + syncMs))
      this.#requestChange({ type: 'remove', id: left }, `remove ${left}, which is left over`);
  }

  /**
   * An empty node waits for ever, with a warning, if all members that its flags name have left. The operators
   * then point it at the leader.
   */
  #repointJoin(node: SimulatedNode): void {
    const { nodes, leader } = this.#world;
    const { usual } = this.#hostPlan(node);
    if (leader === undefined || node.configuration !== null || isInvited(usual)) return;
    const known = hostsIn(usual);
    const isWayIn = (other: SimulatedNode): boolean =>
      this.#hostPlan(other).wanted && other.configuration !== null;
    if (nodes.some((other) => known.includes(other.host) && isWayIn(other))) return;
    this.#world.note(`${node.id} is told to join by ${leader.id}`);
    node.launch = { type: 'joins', by: [leader.host], as: votes(usual) ? 'voter' : 'learner' };
    this.#updatePlan(node, { usual: node.launch });
    this.kill(node);
    node.start();
  }

  /** Describes a missing or surplus member; null if the membership is as intended. */
  whyUnsettled(): string | null {
    const configuration = this.#world.leader?.process?.node?.status().configuration;
    if (configuration === undefined) return 'there is no leader';
    const members: readonly string[] = membersOf(configuration);
    const ids = new Set<string>();
    for (const [node, { wanted, usual }] of this.#hostPlans) {
      if (!wanted) continue;
      ids.add(node.id);
      if (!members.includes(node.id)) return `${node.id} (${node.state}) should be a member`;
      if (votes(usual) && !configuration.voters.includes(node.id)) return `${node.id} should vote`;
    }
    const left = members.find((id) => !ids.has(id));
    return left === undefined ? null : `${left} is a member and does not exist any more`;
  }

  recordMistake(what: string): void {
    this.#world.exercised.mistakes++;
    this.#world.note(what);
  }

  kill(node: SimulatedNode): void {
    const { random } = this.#world;
    if (node.state === 'down') return;
    node.crash({ random: new SeededRandom(random.uint32()), chance: random.pick([0, 1]) });
  }

  /** Starts the server on an empty disk. */
  #renew(node: SimulatedNode, afterMs: number, replaced?: SimulatedNode): void {
    const { usual } = this.#hostPlan(node);
    node.replaceDisk(null);
    node.launch = usual;
    this.#world.scheduler.schedule(afterMs, () => node.start());
    if (isInvited(usual)) this.#inviteLater(node, usual.as, replaced);
  }

  #someMembers(): readonly NodeId[] {
    const { random, nodes } = this.#world;
    const wanted = nodes.filter((node) => this.#hostPlan(node).wanted).map(({ host }) => host);
    return wanted.filter(() => random.chance(0.7)).concat(wanted.slice(0, 1));
  }

  /** Whether a majority of the voters would still have their disks if `node` lost its disk. */
  canSpare(node: SimulatedNode): boolean {
    return this.#canLose(node);
  }

  isMember(node: SimulatedNode): boolean {
    return this.#hostPlan(node).wanted && node.hasIntactDisk && node.configuration !== null;
  }

  #canLose(node: SimulatedNode, losing: ReadonlySet<SimulatedNode> = new Set()): boolean {
    const { nodes, founders } = this.#world;
    return canLose(nodes, founders, new Set([...losing, node]));
  }

  #hostPlan(node: SimulatedNode): HostPlan {
    return this.#hostPlans.get(node) as HostPlan;
  }

  #updatePlan(node: SimulatedNode, changes: Partial<HostPlan>): void {
    this.#hostPlans.set(node, { ...this.#hostPlan(node), ...changes });
  }
}

function votes(launch: LaunchMode): boolean {
  return launch.type !== 'joins' || launch.as === 'voter';
}

function isInvited(launch: LaunchMode): launch is LaunchMode & { readonly type: 'joins' } {
  return launch.type === 'joins' && launch.by.length === 0;
}

function listsUnknownMember(launch: LaunchMode | null): boolean {
  return launch?.type === 'listed' && launch.members.some((name) => name === 'stranger');
}
