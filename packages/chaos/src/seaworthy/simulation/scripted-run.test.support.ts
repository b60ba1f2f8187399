import { expect } from 'vitest';

import type { Fault } from '../../simulator/engine/plan.ts';
import { SafetyChecker } from '../../simulator/engine/safety/safety-checker.ts';
import { FaultInjector } from '../../simulator/engine/world/fault-injector.ts';
import { within } from '../../simulator/engine/world/finish.ts';
import { membersOf } from '../../simulator/engine/world/members.ts';
import type { Plan } from './plan.ts';
import type { StoreNode } from './store-program.ts';
import { StoreWorld } from './store-world.ts';

/** The virtual time after which a condition counts as never reached. */
const DEADLINE_MS = 30_000;

/** A fixed plan with no random fields. The seed decides only the ids, and the jitter of timers and disks. */
const PLAN: Plan = {
  seed: 1,
  durationMs: 0,
  size: 1,
  spares: 0,
  link: { minDelayMs: 1, maxDelayMs: 1, loss: 0, duplication: 0, reordering: 0 },
  electionTimeoutMs: 500,
  heartbeatMs: 100,
  snapshotEveryEntries: 100_000,
  keepEntries: 1_000,
  maxAppendBytes: 262_144,
  maxLogMemoryBytes: 1_000_000,
  clients: 0,
  operationsPerSecond: 0,
  keys: 0,
  leaseDrift: null,
  forwardProposals: false,
  faults: [],
};

type Untimed<Timed> = Timed extends unknown ? Omit<Timed, 'atMs'> : never;

/**
 * A simulated cluster without clients, which a test drives step by step. Each step waits for a condition, so a change
 * in timing cannot make a test miss the state that it is meant to check. A step fails if a property is violated.
 */
export class ScriptedRun {
  readonly world: StoreWorld;
  readonly faults: FaultInjector;

  constructor(plan: Partial<Plan>) {
    this.world = new StoreWorld({ plan: { ...PLAN, ...plan }, checker: new SafetyChecker() });
    this.faults = new FaultInjector(this.world);
    for (const node of this.world.nodes) node.start();
  }

  /** Starts a cluster and waits until it has settled. */
  static async start(plan: Partial<Plan> = {}): Promise<ScriptedRun> {
    const run = new ScriptedRun(plan);
    await run.settle();
    return run;
  }

  node(number: number): StoreNode {
    return this.world.nodes[number - 1] as StoreNode;
  }

  /** The members according to the leader; none without a leader. */
  get members(): readonly string[] {
    const known = this.world.leader?.configuration;
    return known ? membersOf(known.configuration) : [];
  }

  /** Whether the node has applied the leader's whole log. */
  hasCaughtUp({ process }: StoreNode): boolean {
    const last = this.world.leader?.process?.node?.status().last;
    return last !== undefined && process?.node?.status().applied === last;
  }

  async inject(fault: Untimed<Fault>): Promise<void> {
    this.faults.schedule([{ ...fault, atMs: 0 }]);
    await this.pass(0);
  }

  /** Cuts a node off until all faults are healed. */
  async isolate(node: number): Promise<void> {
    await this.inject({ type: 'partition', isolate: [node], direction: 'both', forMs: 100 * DEADLINE_MS });
  }

  async join(node: number, as: 'voter' | 'learner'): Promise<void> {
    await this.inject({ type: 'join', node, as, invited: false, replaces: null });
  }

  async remove(node: number): Promise<void> {
    const { id } = this.node(node);
    await this.until('no other change is in progress', () => {
      const known = this.world.leader?.configuration;
      return known?.isCommitted === true && known.configuration.outgoing.length === 0;
    });
    // Both faults are needed. The first makes the operators expect the node to exit, but they may send their request to
    // a node that is cut off. The second makes sure that the node is removed.
    await this.inject({ type: 'member', change: 'remove', member: node });
    await this.inject({ type: 'membership', add: [], addLearners: [], remove: [node] });
    await this.until(
      `${id} is removed`,
      () => this.world.leader?.configuration?.isCommitted === true && !this.members.includes(id),
    );
  }

  /** Waits until the membership is what the operators intend, and all running members have caught up. */
  async settle(): Promise<void> {
    const lags = (node: StoreNode): boolean =>
      node.state !== 'down' && this.members.includes(node.id) && !this.hasCaughtUp(node);
    await this.until(
      'the cluster settles',
      () =>
        this.world.leader?.configuration?.configuration.outgoing.length === 0 &&
        this.faults.whyUnsettled() === null &&
        !this.world.nodes.some(lags),
    );
  }

  async until(what: string, condition: () => boolean): Promise<void> {
    const isReached = await within(this.world, DEADLINE_MS, condition);
    this.#assertNoViolation();
    expect(isReached, what).toBe(true);
  }

  async pass(ms: number): Promise<void> {
    await this.world.run(this.world.scheduler.nowMs + ms);
    this.#assertNoViolation();
  }

  #assertNoViolation(): void {
    const { violation } = this.world;
    if (violation !== null) expect.fail(`${violation.property}: ${violation.message}`);
  }
}
