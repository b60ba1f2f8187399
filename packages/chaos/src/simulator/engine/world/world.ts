// Many bugs need an order of events that real machines seldom produce and cannot replay. The simulator therefore runs
// a cluster's real code in one process, with simulated clocks, disks and networks.
//
// A *plan* describes one run: the cluster, its load and its faults. A *world* holds the plan's nodes. A *node* is a
// simulated computer, on which one server process runs at a time. Its disk and clocks survive when that process
// crashes. A *step* runs the next scheduled event and the promise callbacks that follow it. The *trace* logs what
// happened. A *violation* names a broken property, and ends the run.
//
// The world keeps three invariants:
// - The same plan gives the same trace, because all events pass through one scheduler and all randomness comes from the
//   seed. Tests compare runs by a hash of the trace, which covers the text of every line in it.
// - After each step, the nodes that ran are checked against Raft's safety properties (`../safety`).
// - Generated faults leave a majority of the voters with intact disks, so the healed cluster must recover.
//
// Read the files in this order:
// 1. `play.ts` performs a run, and this file is its main loop. `program.ts` is the interface to the code under test.
// 2. `scheduler.ts` orders events in virtual time. `event-loop.ts` queues a paused process's events and drops those of
//    a dead process. `node-clock.ts` makes clocks drift and jump.
// 3. `simulated-node.ts` starts and crashes processes, and reports an exit or disk damage that no fault explains.
//    `launch-options.ts` supplies their flags. `observe.ts` captures a node's state for the checker.
// 4. Messages travel in memory (`pausable-transport.ts`) or over simulated TCP (`connections.ts`). `client-link.ts`
//    limits a client's bandwidth, and `site.ts` adds the delays of distant regions and slow disks.
// 5. `choose-plan.ts` and the other `choose-*.ts` files draw a plan from a seed.
// 6. `fault-injector.ts` injects and heals faults. `targets.ts` resolves a target such as `leader`. `fault-triggers.ts`
//    delays a fault until a node is, for example, about to send its vote. `aimed-rot.ts` flips a bit in a chosen part
//    of the disk. `load-throttle.ts` concentrates the clients' calls around faults.
// 7. `operators.ts` imitates administrators, who change members, wipe disks and follow error messages. It reports a
//    server that refuses to run although nobody made a mistake. `stale-disks.ts` restores old copies of disks, starts
//    duplicate servers, and reports a cluster that fails to notice. `disk-quorum.ts` decides which disks may be lost.
// 8. `finish.ts` ends the faults, and reports a cluster that then accepts no write, leaves a member behind, or has
//    members with different states.
import { nodeId, type NodeEvent, type NodeId } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';
import type { MembershipError } from '@seaworthy/replica/internal';
import { MemoryNetwork, type LinkConditions } from '@seaworthy/transport-ws/testing';

import { CLUSTER_EXERCISED, zeroCounts, type Counts } from '../exercised.ts';
import type { ClusterExercised, ClusterPlan, Observation, Target, Violation } from '../plan.ts';
import { Connections } from './connections.ts';
import { EventLoop } from './event-loop.ts';
import { FaultTriggers } from './fault-triggers.ts';
import { hostsTo, type LaunchMode } from './launch-options.ts';
import { LoadThrottle } from './load-throttle.ts';
import { hasSameMembers } from './members.ts';
import { describe, observe } from './observe.ts';
import type { Program, SimulatedProcess } from './program.ts';
import { yieldToNode, Scheduler, settlePromises } from './scheduler.ts';
import { SimulatedNode, type SimulatedNodeOptions } from './simulated-node.ts';
import { oneWayDelayMs } from './site.ts';
import { findNode } from './targets.ts';
import { TraceHash } from './trace-hash.ts';

/** What is checked after every step. */
export interface InvariantChecker {
  /** Checks the nodes that the step touched. Throws a {@link ViolationError} at the first violation. */
  observe(nodes: readonly Observation[]): void;
  /** A node's vote became durable. */
  voted(id: string, term: number, candidate: string): void;
  /** Reports the last durable entry of a node that is still starting, and therefore cannot be observed yet. */
  storedWhileStarting?(id: string, index: number, term: number): void;
  /** A node restarted without some of its durable data, having detected disk damage. */
  lost(id: string): void;
  /** A node rejoined with a disk that may be an older copy. */
  returned(node: Observation): void;
}

/** A checker that the world accepts. A checker written for the older type `Watch` may lack `returned`. */
export interface GivenChecker extends Omit<InvariantChecker, 'returned'> {
  returned?(node: Observation): void;
}

/** A violated property, found by an {@link InvariantChecker} or by the world itself. */
export class ViolationError extends Error {
  override readonly name = 'ViolationError';
  readonly property: string;

  constructor(property: string, message: string) {
    super(message);
    this.property = property;
  }
}

export interface WorldOptions<Process extends SimulatedProcess, Plan extends ClusterPlan> {
  readonly plan: Plan;
  readonly program: Program<Process>;
  /** Default: as the plan says. */
  readonly hasConnections?: boolean;
  readonly checker: GivenChecker;
  readonly trace?: ((line: string) => void) | undefined;
  /** A hash from an earlier part of the run, which this world continues. Default: a new hash. */
  readonly hash?: TraceHash;
  /** Called now and then, when virtual time has passed. */
  readonly onProgress?: (() => void) | undefined;
  /** Gives Node's event loop a tick, in which code outside the simulation may run. Default: `yieldToNode`. */
  readonly yieldToNode?: () => Promise<void>;
}

/** The number of steps after which the simulation yields to Node's event loop. */
const YIELD_EVERY_STEPS = 5_000;

/** Is notified when a step has changed a node's observable state. */
export interface ChangeListener<Process extends SimulatedProcess> {
  changed(node: SimulatedNode<Process>): void;
}

/** Receives the node events that operators react to. */
export interface NodeListener {
  /** The server exited with a membership error, or was removed (null). */
  refused(node: SimulatedNode, error: MembershipError | null): void;
  /** The node's disk is damaged beyond repair. */
  lost(node: SimulatedNode): void;
  /** The peers accepted the node, although its disk is suspect. */
  admitted(node: SimulatedNode): void;
}

/**
 * Deterministic simulation of a cluster with its network, disks and clocks, in virtual time. Every event goes
 * through one scheduler, and all randomness comes from the seed, so a plan replays exactly.
 */
export class World<
  Process extends SimulatedProcess = SimulatedProcess,
  Plan extends ClusterPlan = ClusterPlan,
> {
  readonly plan: Plan;
  readonly scheduler = new Scheduler();
  readonly random: SeededRandom;
  readonly network: MemoryNetwork;
  readonly nodes: readonly SimulatedNode<Process>[];
  /** The nodes that bootstrap the cluster. */
  readonly founders: readonly NodeId[];
  /** The operators, if the plan has any. */
  nodeListener: NodeListener | null = null;
  changeListener: ChangeListener<Process> | null = null;
  /** The chance that an answer to a client is lost. */
  clientLoss: number;
  readonly triggers: FaultTriggers;
  readonly throttle: LoadThrottle;
  /** Null if the plan uses in-memory messages instead of connections. */
  readonly connections: Connections | null;
  /** The directed links that a partition has cut, as pairs of host names. */
  readonly cuts = new Set<string>();
  /** The node that reached the current fault's trigger point. */
  triggerNode: SimulatedNode<Process> | null = null;
  /** The pairs of a fault type and the protocol phase in which it was injected, such as `crash × joint`. */
  readonly faultPhases = new Set<string>();
  readonly exercised: Counts<ClusterExercised> = zeroCounts(CLUSTER_EXERCISED);
  readonly yieldToNode: () => Promise<void>;
  /** Pending work that needs real time. Each step waits until that work is done, so the work takes no virtual time. */
  protected realWork: { readonly isPending: boolean; finish(): Promise<void> } | null = null;
  readonly #program: Program<Process>;
  #checker: GivenChecker;
  #trace: ((line: string) => void) | undefined;
  readonly #onProgress: (() => void) | undefined;
  #yieldedAtMs = 0;
  #hash: TraceHash;
  /** The latest observation of each node. */
  readonly #seen = new Map<SimulatedNode<Process>, Observation>();
  /** The latest trace line of each node. */
  readonly #traced = new Map<SimulatedNode<Process>, string>();
  /** The nodes that ran in the current step. */
  readonly #touched: SimulatedNode<Process>[] = [];
  readonly #neighbours = new Map<EventLoop, SimulatedNode<Process>>();
  #copies = 0;
  #violation: Violation | null = null;
  #steps = 0;

  constructor(options: WorldOptions<Process, Plan>) {
    const {
      plan,
      program,
      checker: watch,
      trace,
      onProgress,
      hasConnections = plan.hasConnections,
    } = options;
    this.#program = program;
    this.yieldToNode = options.yieldToNode ?? yieldToNode;
    this.plan = plan;
    this.clientLoss = plan.link.loss;
    this.#checker = watch;
    this.#trace = trace;
    this.#hash = options.hash ?? new TraceHash();
    this.#onProgress = onProgress;
    this.random = new SeededRandom(plan.seed ^ 0x5ea);
    const { scheduler } = this;
    this.triggers = new FaultTriggers(scheduler);
    this.throttle = new LoadThrottle(scheduler, plan.lulls ?? 1);
    this.connections = hasConnections === true ? this.#connect() : null;
    const clock = {
      monotonicNow: () => scheduler.nowMs,
      wallNow: () => scheduler.nowMs,
      schedule: (delayMs: number, run: () => void) => scheduler.schedule(delayMs, run),
      defer: (run: () => void) => scheduler.defer(run),
    };
    this.network = new MemoryNetwork({ clock, random: new SeededRandom(this.random.uint32()) });
    this.founders = hostsTo(plan.size);
    this.nodes = hostsTo(plan.size + plan.spares).map((host, position) =>
      this.#makeNode({ number: position + 1, host, launch: this.#launchOf(host) }),
    );
    const { minDelayMs, maxDelayMs, loss, duplication, reordering } = plan.link;
    this.setLinks({
      minDelayMs,
      maxDelayMs,
      lossRate: loss,
      duplicateRate: duplication,
      reorder: reordering > 0,
    });
  }

  /** Gives all in-memory links these conditions, and adds the site's delay to those between two regions. */
  setLinks(conditions: LinkConditions): void {
    this.network.setConditions(conditions);
    for (const from of this.nodes)
      for (const to of this.nodes) {
        const addedMs = oneWayDelayMs(this.plan.site, from, to);
        if (addedMs === 0) continue;
        this.network.setLink(from.host, to.host, {
          minDelayMs: conditions.minDelayMs + addedMs,
          maxDelayMs: conditions.maxDelayMs + addedMs,
        });
      }
  }

  /** Puts the client that runs in `loop` into the region of a node. Any other client is near every node. */
  placeBeside(loop: EventLoop, node: SimulatedNode<Process>): void {
    this.#neighbours.set(loop, node);
  }

  /** The delay that the site adds to a message between two processes. */
  distanceMs(from: EventLoop, to: EventLoop): number {
    const placeOf = (loop: EventLoop): SimulatedNode<Process> | undefined =>
      this.#neighbours.get(loop) ?? this.nodes.find((node) => node.loop === loop);
    return oneWayDelayMs(this.plan.site, placeOf(from), placeOf(to));
  }

  /** Partitions affect only links between nodes. */
  #connect(): Connections {
    const nodeOf = (loop: EventLoop): SimulatedNode<Process> | undefined =>
      this.nodes.find((node) => node.loop === loop);
    return new Connections({
      scheduler: this.scheduler,
      delayMs: () => this.clientDelayMs(),
      distanceMs: (from, to) => this.distanceMs(from, to),
      isCut: (from, to) => this.cuts.size > 0 && this.cuts.has(`${nodeOf(from)?.host} ${nodeOf(to)?.host}`),
    });
  }

  #launchOf(host: NodeId): LaunchMode | null {
    const { founders } = this;
    const { size, changedBy, byName } = this.plan;
    if (!founders.includes(host))
      return changedBy === 'operators' ? null : { type: 'waits', members: founders };
    return byName === true
      ? { type: 'found', expect: size, at: founders }
      : { type: 'listed', members: founders };
  }

  /**
   * Starts a second server on another computer, with the same command and a copy of the current contents of the
   * original's disk.
   */
  startCopy(original: SimulatedNode<Process>): SimulatedNode<Process> {
    const host = nodeId(`${original.host}-${++this.#copies}`);
    const copy = this.#makeNode({ number: 0, host, name: original.host, launch: original.launch });
    copy.replaceDisk(original.disk);
    copy.isSuspect = true;
    copy.awaitsAdmission = true;
    copy.start();
    return copy;
  }

  #makeNode(
    who: Pick<SimulatedNodeOptions<Process>, 'number' | 'host' | 'name' | 'launch'>,
  ): SimulatedNode<Process> {
    const node: SimulatedNode<Process> = new SimulatedNode({
      ...who,
      program: this.#program,
      plan: this.plan,
      scheduler: this.scheduler,
      network: this.network,
      random: new SeededRandom(this.random.uint32()),
      hasConnections: this.connections !== null,
      onStep: () => void (this.#touched.includes(node) || this.#touched.push(node)),
      onStoredWhileStarting: (index, term) => this.#checker.storedWhileStarting?.(node.id, index, term),
      onEvent: (event) => this.#onEvent(node, event),
      onMoment: (moment) => this.triggers.fire(moment, node),
      onViolation: (property, message) => this.violate(property, message),
      onWarning: (message) => this.note(`${node.id} says that it ${message}`),
      onUnexpected: (error) => {
        this.violate('crash', `${node.id} ended by itself: ${error.message}`);
        // The stack stays out of the hash, because only traced runs have stacks and tracing must not change the hash.
        this.#trace?.(error.stack ?? '');
      },
      onRefused: (error) => this.#onRefused(node, error),
      onLost: () => this.nodeListener?.lost(node),
      onEnding: () => this.#observe(node),
      onDown: () => this.onDown(node),
      onRepaired: () => {
        this.exercised.repairs++;
        this.#checker.lost(node.id);
      },
    });
    return node;
  }

  get violation(): Violation | null {
    return this.#violation;
  }

  get steps(): number {
    return this.#steps;
  }

  get traceHash(): string {
    return this.#hash.digest();
  }

  get isTraced(): boolean {
    return this.#trace !== undefined;
  }

  /** Appends a line to the trace. */
  note(line: string): void {
    const stamped = `${this.scheduler.nowMs.toFixed(3)} ${line}`;
    this.#hash.add(stamped);
    this.#trace?.(stamped);
  }

  /** Installs a fresh checker for a new cluster, whose log is unrelated to the old one. */
  replaceChecker(watch: GivenChecker): void {
    this.#checker = watch;
  }

  /** Stops tracing, since cleanup is not part of the run. */
  endTrace(): void {
    this.#trace = undefined;
    // Switch to a new hash, because the next part of the run may continue the old one.
    this.#hash = new TraceHash();
  }

  violate(property: string, message: string): void {
    if (this.#violation !== null) return;
    this.#violation = { property, message, atMs: this.scheduler.nowMs };
    this.note(`VIOLATION ${property}: ${message}`);
  }

  /**
   * Advances virtual time by exactly `ms`. It schedules an event for that time, because {@link run} would otherwise
   * stop at the last earlier event.
   */
  async pass(ms: number): Promise<void> {
    let hasPassed = false;
    this.scheduler.schedule(ms, () => (hasPassed = true));
    await this.run(Infinity, () => hasPassed);
  }

  /** Runs events until `endMs`, a violation, or until `condition` holds. */
  async run(endMs: number, condition: () => boolean = () => false): Promise<boolean> {
    const { scheduler } = this;
    // Always continue in a promise callback, regardless of where this was called from; see `settlePromises`.
    await Promise.resolve();
    await this.#settle();
    while (this.#violation === null && !condition()) {
      if (!scheduler.step(endMs)) return false;
      await this.#settleAll();
      if (scheduler.hasDeferred || this.realWork?.isPending === true) await this.#settle();
      this.#observeTouched();
      if (++this.#steps % YIELD_EVERY_STEPS === 0) await this.#yield();
    }
    return this.#violation === null;
  }

  async #yield(): Promise<void> {
    const { nowMs } = this.scheduler;
    if (nowMs > this.#yieldedAtMs) this.#onProgress?.();
    this.#yieldedAtMs = nowMs;
    await this.yieldToNode();
  }

  /** Node's streams need a real event loop tick to settle; promises alone do not. */
  #settleAll(): Promise<void> {
    return this.connections === null ? settlePromises() : this.yieldToNode();
  }

  async #settle(): Promise<void> {
    do {
      this.scheduler.runDeferred();
      await this.#settleAll();
      if (this.realWork?.isPending === true) await this.realWork.finish();
    } while (this.scheduler.hasDeferred);
  }

  /** Resolves `target` to a node. */
  find(target: Target): SimulatedNode<Process> | undefined {
    return findNode(target, this);
  }

  get leader(): SimulatedNode<Process> | undefined {
    return this.find('leader');
  }

  /** Creates an event loop for a client. Clients never crash or pause. */
  clientLoop(): EventLoop {
    return new EventLoop(this.scheduler);
  }

  /** Draws the delay of one message between a client and a node. */
  clientDelayMs(): number {
    return 0.1 + this.random.fraction();
  }

  /** Without operators there are no mistakes, so every refusal is a violation. */
  #onRefused(node: SimulatedNode<Process>, error: MembershipError | null): void {
    if (this.nodeListener !== null) this.nodeListener.refused(node, error);
    else this.violate('false-refusal', `${node.id} exited without an operator mistake: ${String(error)}`);
  }

  /** Called when a process has ended; its connections end with it. */
  protected onDown(node: SimulatedNode<Process>): void {
    this.connections?.end(node.loop);
  }

  /** Observes the nodes that ran in this step, after its promises have settled. */
  #observeTouched(): void {
    for (const node of this.#touched) this.#observe(node);
    while (this.#touched.length > 0) this.#touched.pop();
  }

  #observe(node: SimulatedNode<Process>): void {
    if (this.#violation !== null) return;
    const before = this.#seen.get(node);
    const observation = observe(node, before);
    if (observation === null || (node.awaitsAdmission && !this.#isAdmitted(node, observation))) return;
    if (observation !== before) {
      this.#seen.set(node, observation);
      const line = describe(observation);
      if (line !== this.#traced.get(node)) this.note(line);
      this.#traced.set(node, line);
      this.changeListener?.changed(node);
    }
    this.check(() => this.#checker.observe([observation]));
  }

  /**
   * A node with a suspect disk counts as accepted as soon as it has a leader. From then on, the safety checks apply to
   * it again.
   */
  #isAdmitted(node: SimulatedNode<Process>, observation: Observation): boolean {
    if ((node.process?.node?.status().leader ?? null) === null) return false;
    this.note(`${node.id} takes part with the disk that it has`);
    node.awaitsAdmission = false;
    this.nodeListener?.admitted(node);
    this.check(() => this.#checker.returned?.(observation));
    return true;
  }

  /** Runs a check, and records the {@link ViolationError} that it throws. */
  check(check: () => void): void {
    try {
      check();
    } catch (error) {
      if (!(error instanceof ViolationError)) throw error;
      this.violate(error.property, error.message);
    }
  }

  #voted(node: SimulatedNode<Process>, term: number, candidate: string): void {
    this.check(() => this.#checker.voted(node.id, term, candidate));
  }

  #onEvent(node: SimulatedNode<Process>, event: NodeEvent): void {
    switch (event.type) {
      case 'progress':
        return;
      case 'started':
        if (event.last > 0 || event.term > 0) this.exercised.recoveries++;
        // The vote may have become durable right before the crash.
        if (event.votedFor !== null && !node.awaitsAdmission) this.#voted(node, event.term, event.votedFor);
        break;
      case 'role':
        if (event.role === 'leader') {
          this.exercised.elections++;
          this.throttle.startBurst();
        }
        if (event.role === 'candidate') this.triggers.fire('election', node);
        break;
      case 'voted':
        this.#voted(node, event.term, event.candidate);
        break;
      case 'truncated':
        this.exercised.truncations++;
        this.triggers.fire('truncation', node);
        break;
      case 'snapshot-taken':
        this.exercised.snapshotsTaken++;
        break;
      case 'snapshot-installed':
        this.exercised.snapshotsInstalled++;
        break;
      case 'configuration':
        // Not counted: configuration entries that only record the addresses of members.
        if (!hasSameMembers(this.#seen.get(node)?.configuration, event.configuration))
          this.exercised.configurations++;
        if (event.configuration.outgoing.length > 0) this.triggers.fire('joint', node);
        break;
      case 'failed':
        this.note(`${node.id} failed: ${event.error.message}`);
        return;
      default:
        break;
    }
    this.note(`${node.id} ${JSON.stringify(event)}`);
  }
}
