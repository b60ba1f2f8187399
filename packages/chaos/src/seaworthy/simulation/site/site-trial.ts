// The site trial checks the property `site-bounds`. A cluster on the plan's `trialSite` must add a new node, bring a
// follower up to date with a snapshot, and replace its leader. Each of these must happen within the time that the
// manual states.
//
// The trial uses a fresh cluster, because the plan's faults may have left a cluster that cannot afford to lose its
// leader. It always uses the real WebSocket code, for two reasons. Only with that code does a follower notice at once
// that the leader's process has died, and only with that code does a new connection take several round trips. A client
// writes throughout the trial, so that a node which is catching up has to chase a growing log.
import { encodeCommand } from '@seaworthy/client/wire';

import type { ClusterRunResult, Site } from '../../../simulator/engine/plan.ts';
import { SafetyChecker } from '../../../simulator/engine/safety/safety-checker.ts';
import type { FaultInjector } from '../../../simulator/engine/world/fault-injector.ts';
import { converge, within } from '../../../simulator/engine/world/finish.ts';
import { play, type SimulatedLoad } from '../../../simulator/engine/world/play.ts';
import type { WorldOptions } from '../../../simulator/engine/world/world.ts';
import type { Plan } from '../plan.ts';
import type { StoreNode } from '../store-program.ts';
import { StoreWorld } from '../store-world.ts';
import { catchUpMs, failoverMs, joinMs, type SiteTiming } from './time-limits.ts';

const KEY = Buffer.from('site');
const WRITE_EVERY_MS = 50;
/** A generous time limit for the steps that only prepare a timed step. The manual states no time for them. */
const PREPARATION_MS = 120_000;

type Observers = Pick<WorldOptions<never, Plan>, 'trace' | 'onProgress' | 'hash'>;

/** Runs the trial with the timing and the Raft settings of `plan`, and none of its faults, limits or clients. */
export function playSiteTrial(plan: Plan, site: Site, observers: Observers = {}): Promise<ClusterRunResult> {
  const { seed, electionTimeoutMs, heartbeatMs, leaseDrift, forwardProposals } = plan;
  const trial: Plan = {
    seed,
    site,
    electionTimeoutMs,
    heartbeatMs,
    leaseDrift,
    forwardProposals,
    // Together with the node that joins, the cluster has three or five voters when it loses its leader.
    size: plan.size < 5 ? 2 : 4,
    spares: 1,
    changedBy: 'operators',
    hasConnections: true,
    durationMs: 0,
    link: { minDelayMs: 0.1, maxDelayMs: 1.1, loss: 0, duplication: 0, reordering: 0 },
    snapshotEveryEntries: 100_000,
    keepEntries: 0,
    maxAppendBytes: 262_144,
    maxLogMemoryBytes: 1_000_000,
    clients: 0,
    operationsPerSecond: 0,
    keys: 0,
    faults: [],
  };
  const world = new StoreWorld({ plan: trial, checker: new SafetyChecker(), ...observers });
  world.note(`a new cluster begins the trial of the site ${JSON.stringify(site)}`);
  return play(world, new SiteTrial(world, { ...site, electionTimeoutMs }));
}

class SiteTrial implements SimulatedLoad {
  readonly #world: StoreWorld;
  readonly #timing: SiteTiming;
  /** The time at which the newest acknowledged write was sent. */
  #writtenMs = -Infinity;
  #isWriting = true;

  constructor(world: StoreWorld, timing: SiteTiming) {
    this.#world = world;
    this.#timing = timing;
  }

  start(): void {
    if (!this.#isWriting) return;
    const { scheduler, leader } = this.#world;
    const sentMs = scheduler.nowMs;
    if (leader !== undefined)
      this.#world.senderTo(leader)(encodeCommand({ op: 'put', key: KEY, value: KEY }), (reply) => {
        if (reply?.ok === true) this.#writtenMs = Math.max(this.#writtenMs, sentMs);
      });
    // Four writes per round trip are enough to keep the log growing. More would only slow the simulation down.
    scheduler.schedule(Math.max(WRITE_EVERY_MS, this.#timing.roundTripMs / 4), () => this.start());
  }

  async finish(faults: FaultInjector): Promise<void> {
    const world = this.#world;
    const steps = [
      () => this.#join(faults),
      () => this.#catchUp(),
      () => this.#failOver(faults, 'crashed'),
      () => this.#failOver(faults, 'was cut off'),
    ];
    for (const step of steps) {
      await this.#settle();
      if (world.violation !== null) return;
      await step();
    }
    if (world.violation !== null) return;
    this.close();
    await converge(world, () => faults.whyUnsettled());
  }

  close(): void {
    this.#isWriting = false;
  }

  async #join(faults: FaultInjector): Promise<void> {
    const world = this.#world;
    const node = world.nodes.at(-1) as StoreNode;
    faults.schedule([
      { type: 'join', atMs: 0, node: node.number, as: 'voter', invited: false, replaces: null },
    ]);
    await this.#demand('a join', joinMs(this.#timing), () => {
      const known = world.leader?.configuration;
      if (known?.isCommitted !== true || node.state !== 'up') return false;
      return known.configuration.voters.includes(node.id) && known.configuration.outgoing.length === 0;
    });
  }

  async #catchUp(): Promise<void> {
    const world = this.#world;
    const follower = world.find('follower') as StoreNode;
    const { last } = statusOf(follower);
    follower.crash(null);
    // Wait first, because a leader keeps the entries that a follower needs if that follower has answered within the
    // last election timeout.
    await world.pass(2 * this.#timing.electionTimeoutMs);
    for (const { loop, process } of world.nodes)
      loop.dispatch('operator', () => void process?.node?.takeSnapshot());
    await this.#await('the compaction of the log', () =>
      world.nodes.every(
        (node) => node === follower || (node.process?.node?.inspect().view.firstStored ?? 0) > last + 1,
      ),
    );
    const { snapshotsInstalled } = world.exercised;
    let goal: number | undefined;
    follower.start();
    await this.#demand('a catch-up by snapshot', catchUpMs(this.#timing), () => {
      if (world.exercised.snapshotsInstalled === snapshotsInstalled) return false;
      goal ??= world.leader && statusOf(world.leader).commit;
      return statusOf(follower).applied >= (goal ?? Infinity);
    });
  }

  /**
   * Tests both kinds of failover. Followers notice a crashed leader by its broken connections, but notice a partitioned
   * leader only by its silence.
   */
  async #failOver(faults: FaultInjector, how: 'crashed' | 'was cut off'): Promise<void> {
    const world = this.#world;
    const lasting = { atMs: 0, forMs: 10 * PREPARATION_MS };
    faults.schedule([
      how === 'crashed'
        ? { type: 'crash', ...lasting, nodes: ['leader'], survival: 1 }
        : { type: 'partition', ...lasting, isolate: ['leader'], direction: 'both' },
    ]);
    const lostMs = world.scheduler.nowMs;
    const what = `a failover after the leader ${how}`;
    await this.#demand(what, failoverMs(this.#timing), () => this.#writtenMs > lostMs);
    faults.healAll();
  }

  /** Waits until a new write is acknowledged and every node that runs has applied it. */
  async #settle(): Promise<void> {
    const world = this.#world;
    const beganMs = world.scheduler.nowMs;
    let goal: number | undefined;
    await this.#await('a write on all nodes', () => {
      if (this.#writtenMs < beganMs || world.leader === undefined) return false;
      goal ??= statusOf(world.leader).commit;
      return world.nodes.every((node) => node.launch === null || statusOf(node).applied >= (goal as number));
    });
  }

  async #await(what: string, isDone: () => boolean): Promise<void> {
    if (!(await within(this.#world, PREPARATION_MS, isDone)))
      this.#world.violate('liveness', `${what} did not complete in the trial of the site`);
  }

  async #demand(what: string, limitMs: number, isDone: () => boolean): Promise<void> {
    const world = this.#world;
    const beganMs = world.scheduler.nowMs;
    if (await within(world, limitMs, isDone))
      return world.note(`${what} took ${Math.round(world.scheduler.nowMs - beganMs)} ms`);
    const { roundTripMs, syncMs, electionTimeoutMs } = this.#timing;
    world.violate(
      'site-bounds',
      `${what} took more than ${Math.round(limitMs)} ms, with round trips of ${roundTripMs} ms, ` +
        `syncs of ${syncMs} ms and an election timeout of ${electionTimeoutMs} ms`,
    );
  }
}

/** All indices are 0 while the node's server does not run. */
function statusOf({ process }: StoreNode): Readonly<Record<'last' | 'commit' | 'applied', number>> {
  return process?.node?.status() ?? { last: 0, commit: 0, applied: 0 };
}
