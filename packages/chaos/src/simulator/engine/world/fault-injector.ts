import type { MembershipChange } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';

import type { DiskPart, Fault } from '../plan.ts';
import { rotIn } from './aimed-rot.ts';
import { INSTANT } from './instant.ts';
import { namesNoPeer } from './launch-options.ts';
import { LEAD_MS } from './load-throttle.ts';
import { Operators } from './operators.ts';
import { phaseOf } from './phase.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { findNodes } from './targets.ts';
import type { World } from './world.ts';

/** A node loses power this long after its disk is damaged, and restarts the same amount of time later. */
const RECRASH_MS = 500;

/** Faults that can keep peers from detecting a stale or copied disk. */
const DISTURBING: ReadonlySet<Fault['type']> = new Set([
  'partition',
  'crash',
  'pause',
  'disk-full',
  'sync-failure',
  'bit-rot',
  'torn-write',
  'misdirected-write',
  'transfer',
  'membership',
  'emptied-disk',
  'copied-disk',
  'wrong-list',
  'join',
  'member',
]);

/** The simulator's nemesis: injects the faults of a plan at their times. */
export class FaultInjector {
  readonly #world: World;
  /** For each directed link, the number of active partitions that cut it. */
  readonly #cuts = new Map<string, number>();
  readonly #operators: Operators | null;

  constructor(world: World) {
    this.#world = world;
    this.#operators =
      world.plan.changedBy === 'operators' ? new Operators(world, () => this.#cuts.size > 0) : null;
    world.nodeListener = this.#operators;
  }

  schedule(faults: readonly Fault[]): void {
    const { scheduler, throttle } = this.#world;
    for (const fault of faults) {
      if (DISTURBING.has(fault.type)) scheduler.schedule(fault.atMs - LEAD_MS, () => throttle.startBurst());
      if (fault.type === 'old-disk')
        scheduler.schedule(fault.copiedMs, () => this.#operators?.staleDisks.keepCopy(fault));
      else scheduler.schedule(fault.atMs, () => this.#await(fault));
    }
  }

  #await(fault: Fault): void {
    const { triggers, scheduler } = this.#world;
    if (fault.when === undefined) return this.#begin(fault, null);
    triggers.wait(fault.when, (here) => {
      const isClean = fault.type === 'crash' && fault.survival === null;
      if (INSTANT.has(fault.type) && !isClean) this.#begin(fault, here);
      else scheduler.schedule(0, () => this.#begin(fault, here));
    });
  }

  /** Why the membership is not yet what the operators intend, or null. */
  whyUnsettled(): string | null {
    return this.#operators?.whyUnsettled() ?? null;
  }

  /** Heals all faults, and starts every node that can be started. */
  healAll(): void {
    const { network, nodes, triggers } = this.#world;
    triggers.clear();
    this.#cuts.clear();
    this.#world.cuts.clear();
    this.#world.clientLoss = 0;
    network.heal();
    this.#world.setLinks({ minDelayMs: 0.5, maxDelayMs: 1, lossRate: 0, duplicateRate: 0, reorder: false });
    for (const node of nodes) {
      node.computer.rate = 1;
      node.diskFactor = 1;
      node.limitDisk(Infinity);
      if (node.isPaused) node.resume();
      node.start();
    }
    this.#operators?.settle();
    this.#world.note('everything is healed');
  }

  /** `here`: the node that reached the fault's trigger point, if any. */
  #begin(fault: Fault, here: SimulatedNode | null): void {
    const world = this.#world;
    if (this.#operators?.staleDisks.isPending === true && DISTURBING.has(fault.type)) return;
    world.note(`fault ${JSON.stringify(fault)}${here === null ? '' : ` at ${here.id}`}`);
    world.faultPhases.add(`${fault.type} × ${phaseOf(world.nodes)}`);
    world.triggerNode = here;
    this.#execute(fault);
    world.triggerNode = null;
  }

  #execute(fault: Fault): void {
    const world = this.#world;
    const { exercised } = world;
    switch (fault.type) {
      case 'partition':
        this.#partition(fault);
        return;
      case 'crash':
        this.#crash(fault);
        return;
      case 'pause':
        exercised.pauses++;
        this.#during(
          fault.node,
          fault.forMs,
          (node) => node.pause(),
          (node) => node.resume(),
        );
        return;
      case 'clock-rate':
        exercised.clockFaults++;
        this.#during(
          fault.node,
          fault.forMs,
          (node) => (node.computer.rate = fault.rate),
          (node) => (node.computer.rate = 1),
        );
        return;
      case 'clock-jump':
        exercised.clockFaults++;
        world.find(fault.node)?.computer.jumpWall(fault.byMs);
        return;
      case 'slow-disk':
        exercised.diskFaults++;
        this.#during(
          fault.node,
          fault.forMs,
          (node) => (node.diskFactor = fault.factor),
          (node) => (node.diskFactor = 1),
        );
        return;
      case 'disk-full':
        exercised.diskFaults++;
        this.#during(
          fault.node,
          fault.forMs,
          (node) => node.limitDisk(0),
          (node) => node.limitDisk(Infinity),
        );
        return;
      case 'sync-failure':
        exercised.diskFaults++;
        this.#with(fault.node, (node) => node.failNextSync());
        return;
      case 'bit-rot':
      case 'torn-write':
      case 'misdirected-write':
        exercised.diskFaults++;
        this.#with(fault.node, (node) => this.#damage(node, fault.type, fault.where));
        return;
      case 'transfer':
        exercised.transfers++;
        this.#transfer(fault.to);
        return;
      case 'snapshot':
        this.#with(fault.node, (node) =>
          node.loop.dispatch('operator', () => void node.process?.node?.takeSnapshot()),
        );
        return;
      case 'membership':
        this.#changeMembers(fault);
        return;
      case 'emptied-disk':
        this.#operators?.empty(fault);
        return;
      case 'old-disk':
        return;
      case 'copied-disk':
        this.#operators?.staleDisks.copy(fault);
        return;
      case 'wrong-list':
        this.#operators?.relist(fault);
        return;
      case 'join':
        this.#operators?.join(fault);
        return;
      case 'member':
        this.#operators?.change(fault);
        return;
    }
  }

  #with(target: Parameters<World['find']>[0], act: (node: SimulatedNode) => void): void {
    const node = this.#world.find(target);
    if (node !== undefined) act(node);
  }

  #during(
    target: Parameters<World['find']>[0],
    forMs: number,
    begin: (node: SimulatedNode) => void,
    end: (node: SimulatedNode) => void,
  ): void {
    this.#with(target, (node) => {
      begin(node);
      this.#world.scheduler.schedule(forMs, () => end(node));
    });
  }

  #partition({ isolate, direction, forMs }: Fault & { readonly type: 'partition' }): void {
    const world = this.#world;
    const isolated = new Set(isolate.flatMap((target) => findNodes(target, world)));
    const pairs: [SimulatedNode, SimulatedNode][] = [];
    for (const inside of isolated) {
      for (const outside of world.nodes) {
        if (isolated.has(outside)) continue;
        if (direction !== 'in') pairs.push([inside, outside]);
        if (direction !== 'out') pairs.push([outside, inside]);
      }
    }
    if (pairs.length === 0) return;
    world.exercised.partitions++;
    for (const [from, to] of pairs) this.#cut(from, to, 1);
    world.scheduler.schedule(forMs, () => {
      for (const [from, to] of pairs) this.#cut(from, to, -1);
    });
  }

  /** Several partitions may cut the same link; it heals when the last of them ends. */
  #cut(from: SimulatedNode, to: SimulatedNode, change: 1 | -1): void {
    const key = `${from.host} ${to.host}`;
    const before = this.#cuts.get(key) ?? 0;
    const after = Math.max(0, before + change);
    if (after === 0) this.#cuts.delete(key);
    else this.#cuts.set(key, after);
    if (before === 0 && after > 0) {
      this.#world.network.cut(from.host, to.host);
      this.#world.cuts.add(key);
    } else if (before > 0 && after === 0) {
      this.#world.network.heal(from.host, to.host);
      this.#world.cuts.delete(key);
    }
  }

  #crash({ nodes, forMs, survival }: Fault & { readonly type: 'crash' }): void {
    const world = this.#world;
    for (const node of new Set(nodes.flatMap((target) => world.find(target) ?? []))) {
      if (node.state === 'down' || node.state === 'lost') continue;
      world.exercised.crashes++;
      world.note(`${node.id} ${survival === null ? 'is stopped' : 'loses its power'}`);
      if (survival === null) node.stop();
      else node.crash({ random: new SeededRandom(world.random.uint32()), chance: survival });
      world.scheduler.schedule(forMs, () => {
        if (node.state === 'stopping') node.crash(null);
        node.start();
      });
    }
  }

  /**
   * Corrupts stored data or the next write, and then restarts the node so that it reads its disk again. Damaged nodes
   * are always a minority. The only requirement is that they do not treat corrupt data as valid.
   */
  #damage(node: SimulatedNode, kind: 'bit-rot' | 'torn-write' | 'misdirected-write', where?: DiskPart): void {
    const world = this.#world;
    if (node.state !== 'up' || this.#operators?.canSpare(node) === false) return;
    // If the plan simulates a slow network or slow disks (`site`), the cluster may not have formed yet. A cluster forms
    // only when all its founding nodes take part. If one of their disks were damaged beyond repair now, the cluster
    // would never form, and that would not be a bug.
    if (world.plan.site !== undefined && world.exercised.elections === 0) return;
    const random = new SeededRandom(world.random.uint32());
    node.damaged = true;
    if (kind === 'torn-write') node.disk.tearNext({ random });
    else if (kind === 'misdirected-write') node.disk.misdirectNext({ random });
    else if (where === undefined) node.disk.rot({ random });
    world.scheduler.schedule(RECRASH_MS, () => {
      if (node.state !== 'up') return;
      node.crash({ random: new SeededRandom(world.random.uint32()), chance: 1 });
      if (where !== undefined) rotIn(node.disk, where, random);
      world.scheduler.schedule(RECRASH_MS, () => node.start());
    });
  }

  #transfer(to: Parameters<World['find']>[0]): void {
    const leader = this.#world.leader;
    const heir = this.#world.find(to);
    const raft = leader?.process?.node;
    if (leader === undefined || heir === undefined || raft === null || raft === undefined) return;
    leader.loop.dispatch('operator', () => void raft.transferLeadership(heir.id));
  }

  #changeMembers({ add, addLearners, remove }: Fault & { readonly type: 'membership' }): void {
    const world = this.#world;
    const leader = world.leader;
    const raft = leader?.process?.node;
    if (leader === undefined || raft === null || raft === undefined) return;
    const changes: MembershipChange[] = [];
    const change = (type: MembershipChange['type'], node: SimulatedNode | undefined): void => {
      if (node !== undefined && !changes.some(({ id }) => id === node.id))
        changes.push({ type, id: node.id });
    };
    const { voters, learners } = raft.status();
    // A node that waits to be added knows only the founders. Once no founder is a member any more, it accepts no peer.
    const isKnown = world.founders.some((id) => voters.includes(id) || learners.includes(id));
    for (const number of add) {
      const node = world.find(number);
      if (node !== undefined && !voters.includes(node.id) && isKnown) change('add-voter', node);
    }
    for (const number of addLearners) {
      const node = world.find(number);
      if (node !== undefined && !learners.includes(node.id) && isKnown) change('add-learner', node);
    }
    for (const target of remove) {
      const node = world.find(target);
      if (node !== undefined && (voters.includes(node.id) || learners.includes(node.id)))
        change('remove', node);
    }
    // A founder that has other members does not restart with flags that name no peer.
    if (leader.launch !== null && namesNoPeer(leader.launch) && changes.length > 0)
      leader.launch = { type: 'joins', by: world.nodes.slice(1).map(({ host }) => host), as: 'voter' };
    const noteOutcome = (outcome: string): void =>
      world.note(`${leader.id} change of the members: ${outcome}`);
    leader.loop.dispatch(
      'operator',
      () =>
        void raft.changeMembership(changes).then(
          () => noteOutcome('done'),
          (error: unknown) => noteOutcome(String(error)),
        ),
    );
  }
}
