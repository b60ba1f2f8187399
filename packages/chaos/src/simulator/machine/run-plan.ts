import { messageOf } from '../../errors.ts';
import type { ClusterRunResult } from '../engine/plan.ts';
import type { FaultInjector } from '../engine/world/fault-injector.ts';
import { converge, finish } from '../engine/world/finish.ts';
import { play, type SimulatedLoad } from '../engine/world/play.ts';
import { Client, REAL_WAIT } from './clients/client.ts';
import { callMember } from './clients/member-calls.ts';
import { Observations } from './clients/observations.ts';
import { MachineWorld } from './machine-world.ts';
import { runCheck } from './checks/reference.ts';
import { nextTurn } from './next-turn.ts';
import type { Settings } from './options.ts';
import type { MachinePlan } from './plan.ts';
import { Rebuilder } from './rebuilder.ts';

/** The result of one run, with what its report and the summary need. */
export interface MachineRun extends ClusterRunResult<MachinePlan> {
  readonly seen: Observations;
  readonly commands: number;
  readonly restores: number;
  readonly quietTimes: number;
  readonly rebuilds: number;
  readonly cause: unknown;
  readonly hasStalled: boolean;
  readonly hasRealIo: boolean;
}

/**
 * The time limit for a client's last round. It counts from the end of the faults or, if the client was asleep at that
 * time, from the end of that sleep.
 */
const LAST_ROUND_MS = 30_000;
const MAX_SLEEP_MS = 600_000;
/**
 * How many commands should be applied after the last event of a run, and how long the run waits for them once its
 * faults are over.
 */
const COMMANDS_AFTER_EVENT = 10;
const AFTER_EVENT_MS = 3_000;
const PROBE_MS = 1_000;
const PROBE_AGAIN_MS = 50;

/** Runs one plan to its end or to its first violation. */
export async function runPlan(plan: MachinePlan, settings: Settings): Promise<MachineRun> {
  // Start in a fresh turn of the event loop, so that no other code runs until this run yields.
  await nextTurn();
  const world = new MachineWorld(plan, settings);
  const load = new WorkloadRun(world, settings);
  world.guards.install();
  try {
    const result = await play(world, load);
    return {
      ...result,
      violation: result.violation && {
        ...result.violation,
        atMs: load.seen.brokenAtMs ?? result.violation.atMs,
      },
      seen: load.seen,
      commands: world.commands,
      restores: world.restores,
      quietTimes: world.quietTimes,
      rebuilds: world.rebuilds,
      cause: world.cause,
      hasStalled: world.hasStalled,
      hasRealIo: world.hasRealIo,
    };
  } finally {
    world.guards.remove();
  }
}

/** The clients of one run, and the checks at its end. */
class WorkloadRun implements SimulatedLoad {
  readonly seen: Observations;
  readonly #rebuilder: Rebuilder;
  readonly #world: MachineWorld;
  readonly #settings: Settings;
  readonly #clients: Client[] = [];
  readonly #stackTraceLimit = Error.stackTraceLimit;
  #shared: unknown;
  #whyUndecided: string | null = null;

  constructor(world: MachineWorld, settings: Settings) {
    this.#world = world;
    this.#settings = settings;
    this.#rebuilder = new Rebuilder(world);
    this.seen = new Observations(() => world.scheduler.nowMs);
  }

  start(): void {
    const [world, settings, seen] = [this.#world, this.#settings, this.seen];
    // Failures name the user's line, so these runs do need stack traces.
    Error.stackTraceLimit = this.#stackTraceLimit;
    try {
      world.reference.begin();
    } catch (error) {
      if (world.violation === null) throw error;
    }
    const shared = (this.#shared = settings.shared?.());
    for (let id = 1; id <= world.plan.clients; id++)
      this.#clients.push(new Client({ id, world, settings, shared, seen }));
    for (const client of this.#clients) client.start();
    for (const event of world.plan.events.filter(({ atMs }) => atMs < world.plan.durationMs))
      world.scheduler.schedule(event.atMs, () =>
        event.type === 'quiet' ? world.keepQuiet(event.forMs) : this.#rebuilder.begin(event),
      );
  }

  async finish(faults: FaultInjector): Promise<void> {
    const world = this.#world;
    const clients = this.#clients;
    const stop = (): void => clients.forEach((client) => client.stop());
    await this.#followEvents(faults);
    await this.#rebuilder.stop();
    await finish(world, faults, { open: 0, stop, probe: (done) => this.#probe(done) });
    const { nowMs } = world.scheduler;
    const wakesAtMs = Math.min(
      nowMs + MAX_SLEEP_MS,
      Math.max(nowMs, ...clients.map((client) => client.wakesAtMs)),
    );
    await world.run(wakesAtMs + LAST_ROUND_MS, () => clients.every(({ waits }) => waits === 0));
    if (clients.some(({ isBusy, waits }) => isBusy && waits > 0))
      world.fail(
        'workload',
        `The workload has not ended ${LAST_ROUND_MS / 1_000} s of virtual time after the faults. The workload is called repeatedly, so it needs no loop. If it has a loop, that loop must end when isRunning() is false.`,
      );
    else if (clients.some(({ isBusy }) => isBusy)) world.fail('workload', REAL_WAIT);
    // Converge again, so that the commands of the last rounds are applied everywhere.
    await converge(world, () => null);
    this.#whyUndecided = this.#check();
    await this.#rebuilder.loseCommands();
  }

  judge(): string | null {
    return this.#whyUndecided;
  }

  /**
   * Faults may have prevented an event, or kept all commands after it from being applied. In that case, this heals the
   * faults and lets the clients continue for a limited time.
   */
  async #followEvents(faults: FaultInjector): Promise<void> {
    const world = this.#world;
    const isDone = (): boolean =>
      this.#rebuilder.pending === 0 &&
      world.scheduler.nowMs > world.restsUntilMs &&
      world.commandsSinceEvent >= COMMANDS_AFTER_EVENT;
    if (world.plan.events.length === 0 || isDone()) return;
    faults.healAll();
    await world.run(world.scheduler.nowMs + AFTER_EVENT_MS, isDone);
  }

  /** Runs `atEnd` and the model. Returns the reason if they reach no verdict, and otherwise null. */
  #check(): string | null {
    const world = this.#world;
    const { atEnd, model } = this.#settings;
    if (world.violation !== null) return null;
    const failure = runCheck(() => atEnd?.(world.reference.machine.user, this.#shared));
    if (failure !== null) world.fail('at-end', `The check atEnd failed${failure.detail}.`, failure.cause);
    if (failure !== null || model === undefined) return null;
    try {
      const found = this.seen.history.judge(model);
      if (found === undefined) return 'the history could not be judged';
      if (found !== null)
        world.fail('linearizability', `What the clients saw is not linearizable: ${found.why}.`);
      this.seen.brokenAtMs = found?.atMs ?? null;
      return null;
    } catch (error) {
      world.fail('model', `The model cannot judge the history: ${messageOf(error)}`, error);
      return null;
    }
  }

  close(): void {
    for (const client of this.#clients) client.close();
    this.#world.isOver = true;
    this.#world.guards.remove();
  }

  /**
   * Tests that the cluster accepts a write by opening a session, because the user's state machine does not see that
   * write.
   */
  #probe(done: () => void): void {
    const { leader, scheduler } = this.#world;
    const again = (): void => void scheduler.schedule(PROBE_AGAIN_MS, () => this.#probe(done));
    if (leader === undefined) return again();
    callMember({ node: leader, scheduler }, undefined, ({ replica }, signal) =>
      replica.openSession({ timeoutMs: PROBE_MS, signal }),
    ).then((session) => {
      this.#world.seeSession(session);
      done();
    }, again);
  }
}
