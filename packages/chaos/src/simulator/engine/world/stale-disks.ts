import type { LogPosition } from '@seaworthy/core';
import type { SimulatedFileSystem } from '@seaworthy/storage-fs/testing';

import type { Fault } from '../plan.ts';
import { membersOf } from './members.ts';
import type { SimulatedNode } from './simulated-node.ts';
import type { World } from './world.ts';

type FaultOf<Type extends Fault['type']> = Fault & { readonly type: Type };

/** The methods of `Operators` that {@link StaleDisks} uses. */
export interface OperatorActions {
  /** Whether the node is a member with an intact disk. */
  isMember(node: SimulatedNode): boolean;
  /** Whether a majority of the voters would still have their disks if `node` lost its disk. */
  canSpare(node: SimulatedNode): boolean;
  recordMistake(what: string): void;
  kill(node: SimulatedNode): void;
}

/** What the peers know about a node that restarts from an old copy of its disk. */
interface PeerKnowledge {
  /** The latest incarnation of the node that the peers have seen. */
  readonly start: string;
  /** The highest committed index that the leader knows the node to have had. */
  readonly committed: number;
  /** The disk that the old copy replaced. */
  readonly newest: SimulatedFileSystem;
}

/**
 * Simulates two operator mistakes: restoring an old copy of a disk, and starting a second server on a copy. Peers can
 * detect a rollback only if they have seen the state that was rolled back. These mistakes are therefore made only while
 * all members are connected, and disruptive faults are skipped until the node has been accepted or rejected.
 */
export class StaleDisks {
  readonly #world: World;
  readonly #operators: OperatorActions;
  readonly #hasCuts: () => boolean;
  /** Second servers, each with the node whose disk was copied. */
  readonly #copies = new Map<SimulatedNode, SimulatedNode>();
  /** Nodes that restarted from an old copy and are not yet accepted or rejected. */
  readonly #examined = new Map<SimulatedNode, PeerKnowledge>();
  /** The disks that were replaced by old copies. */
  readonly #newest = new Map<SimulatedNode, SimulatedFileSystem>();

  constructor(world: World, operators: OperatorActions, hasCuts: () => boolean) {
    this.#world = world;
    this.#operators = operators;
    this.#hasCuts = hasCuts;
  }

  get isPending(): boolean {
    return this.#copies.size + this.#examined.size > 0;
  }

  isCopy(node: SimulatedNode): boolean {
    return this.#copies.has(node);
  }

  /** Whether a second server runs on a copy of this node's disk. */
  hasCopy(node: SimulatedNode): boolean {
    return [...this.#copies.values()].includes(node);
  }

  /** Makes a copy of a disk now, to be put back later. */
  keepCopy({ node: target, copiedMs, atMs, forMs }: FaultOf<'old-disk'>): void {
    const node = this.#world.find(target);
    if (node === undefined || !this.#operators.isMember(node)) return;
    const { id } = node;
    const copy = node.disk.copy();
    const last = node.process?.node?.status().last ?? Infinity;
    this.#world.scheduler.schedule(Math.max(0, atMs - copiedMs), () => {
      if (
        node.id !== id ||
        !this.#operators.isMember(node) ||
        !this.#isFullyConnected() ||
        !this.#operators.canSpare(node)
      )
        return;
      const start = newestStart(node);
      this.#operators.kill(node);
      this.#world.scheduler.schedule(forMs, () => this.#putBack(node, copy, start, last));
    });
  }

  /** `last` is an upper bound for the last index in the copy's log. */
  #putBack(node: SimulatedNode, copy: SimulatedFileSystem, start: string, last: number): void {
    if (node.state !== 'down') return;
    const { leader } = this.#world;
    const { peers = [], commit = 0 } = leader?.process?.node?.inspect().view ?? {};
    const match = peers.find(({ id }) => id === node.id)?.match ?? 0;
    // A leader that was elected after the kill knows the node's progress only from the commit marks, which lag by a few
    // seconds.
    const mark = markOf(node, leader);
    if ((match > 0 || mark > last) && this.#isFullyConnected(node) && this.#operators.canSpare(node)) {
      this.#operators.recordMistake(`an old copy of its disk is put back on ${node.id}`);
      this.#examined.set(node, {
        start,
        committed: Math.max(mark, Math.min(match, commit)),
        newest: node.disk,
      });
      this.#newest.set(node, node.disk);
      node.replaceDisk(copy);
      node.isSuspect = true;
      node.awaitsAdmission = true;
    }
    node.start();
  }

  /**
   * Called when the peers have accepted a node with a suspect disk. That is a violation if they knew of state that the
   * disk lacks.
   */
  admitted(node: SimulatedNode): void {
    const knowledge = this.#examined.get(node);
    this.#examined.delete(node);
    if (knowledge === undefined) return;
    const { starts = '', reached = '' } = node.facts;
    if (starts.includes(knowledge.start) && Number(reached) >= knowledge.committed) return;
    this.#world.violate(
      'unnoticed',
      `${node.id} takes part with an old disk, up to ${reached} of ${knowledge.committed}, started ${starts} after ${knowledge.start}`,
    );
  }

  refused(node: SimulatedNode): void {
    this.#examined.delete(node);
    this.#copies.delete(node);
  }

  /**
   * Returns the disk that an old copy replaced. It is returned only once, because the peers may later see newer state
   * on the copy.
   */
  takeNewest(node: SimulatedNode): SimulatedFileSystem | null {
    const disk = this.#newest.get(node) ?? null;
    this.#newest.delete(node);
    return disk;
  }

  /** Starts a second server on a copy of a disk. The operators notice the mistake after `forMs`. */
  copy({ node: target, forMs }: FaultOf<'copied-disk'>): void {
    const world = this.#world;
    const node = world.find(target);
    if (
      node === undefined ||
      !this.#operators.isMember(node) ||
      !this.#isFullyConnected() ||
      !this.#operators.canSpare(node)
    )
      return;
    this.#operators.recordMistake(`a second server is started on a copy of the disk of ${node.id}`);
    node.isSuspect = true;
    const copy = world.startCopy(node);
    this.#copies.set(copy, node);
    world.scheduler.schedule(forMs, () => this.#find(copy));
  }

  #find(copy: SimulatedNode): void {
    const node = this.#copies.get(copy);
    if (node === undefined) return;
    if (copy.process?.node?.id !== undefined && node.state === 'up')
      return this.#world.violate('unnoticed', `${node.id} takes part twice, and neither server was refused`);
    this.#operators.kill(copy);
    this.#copies.delete(copy);
    if (node.state !== 'refused') return;
    // Keep the copy's disk, because the peers know the copy as the node's latest incarnation.
    node.replaceDisk(copy.disk);
    node.start();
  }

  /** Stops all servers that run on copies. */
  settle(): void {
    for (const copy of [...this.#copies.keys()]) this.#find(copy);
  }

  /** Whether all members except `away` are running, connected, and following the same leader. */
  #isFullyConnected(away?: SimulatedNode): boolean {
    const { leader, nodes } = this.#world;
    const configuration = leader?.configuration;
    if (leader === undefined || !configuration?.isCommitted || this.#hasCuts() || this.isPending)
      return false;
    const members: readonly string[] = membersOf(configuration.configuration);
    const here = nodes.filter((node) => node !== away && members.includes(node.id));
    const follows = (node: SimulatedNode): boolean =>
      node.state === 'up' && !node.isPaused && node.process?.node?.status().leader === leader.id;
    return here.length === members.length - (away === undefined ? 0 : 1) && here.every(follows);
  }
}

/** The last committed index that `witness` knows `node` to have stored. */
function markOf(node: SimulatedNode, witness: SimulatedNode | undefined): number {
  const { stored } = JSON.parse(witness?.facts['marks'] ?? '{}') as { stored?: Record<string, LogPosition> };
  return stored?.[node.id]?.index ?? 0;
}

function newestStart(node: SimulatedNode): string {
  return node.facts['starts']?.split(/[:,]/).at(-1) ?? '';
}
