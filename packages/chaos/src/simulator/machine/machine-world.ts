import type { RaftNode } from '@seaworthy/core';
import type { AnyStateMachine, BinaryStateMachine, Replica } from '@seaworthy/replica';
import { openReplica } from '@seaworthy/replica/internal';

import { SafetyChecker } from '../engine/safety/safety-checker.ts';
import { ComputerClock } from '../engine/world/node-clock.ts';
import type { ProcessContext, Program, SimulatedProcess } from '../engine/world/program.ts';
import type { SimulatedNode } from '../engine/world/simulated-node.ts';
import { World } from '../engine/world/world.ts';
import { Guards } from './guards/guards.ts';
import { noteProgress } from './guards/watchdog.ts';
import { EPOCH_MS } from './guards/sources.ts';
import { GuardedMachine, type MachineContext } from './checks/guarded-machine.ts';
import { MemberMachine } from './checks/member-machine.ts';
import { Reference } from './checks/reference.ts';
import { nextTurn } from './next-turn.ts';
import type { Settings } from './options.ts';
import type { MachinePlan } from './plan.ts';
import { hasParts, RealWork } from './real-work.ts';

/** One process of a member, from its start until it ends. */
export interface ReplicaProcess extends SimulatedProcess {
  readonly replica: Replica<AnyStateMachine>;
  readonly machine: MemberMachine;
  /** If the process runs the previous release: the newest level that this release knows. Otherwise null. */
  readonly oldLevel: number | null;
  /** Called when the process has ended. */
  readonly onEnd: Set<() => void>;
}

/** The interval between digest comparisons. It is short enough for a run to have several. */
const COMPARE_EVERY_MS = 2_000;
const UPGRADE_DOWN_MS = 100;
/**
 * The initial time on the clocks of simulated nodes. This world moves the clocks forward from it, because a restore
 * derives its indexes from the clock only in later years.
 */
const NODES_EPOCH_MS = 1_700_000_000_000;
/** For this long before a quiet period, the clients start no new round, so that most of their calls can finish. */
const REST_MS = 300;

/** The world in which every node runs a replica of the user's state machine. */
export class MachineWorld extends World<ReplicaProcess, MachinePlan> {
  readonly guards: Guards;
  /** The error that revealed the violation, if any. */
  cause: unknown;
  restores = 0;
  quietTimes = 0;
  /** The number of new clusters that were created from a backup or a disk. */
  rebuilds = 0;
  /** No client begins a round before this time. */
  restsUntilMs = 0;
  /** The highest index and term that any member has reached, including members of earlier clusters. */
  highestIndex = 0;
  highestTerm = 0;
  readonly rightClock = new ComputerClock(this.scheduler, EPOCH_MS);
  /** Set once the guards have been removed permanently. */
  isOver = false;
  /** Set if a `snapshot()` or `restore()` did not finish in time. */
  hasStalled = false;
  readonly #settings: Settings;
  readonly #context: MachineContext;
  readonly #processes = new Map<string, ReplicaProcess>();
  /** The hosts that run the previous release. */
  readonly #old = new Set<string>();
  readonly #sessions = new Set<number>();
  #reference: Reference | null = null;
  #commandsAtEvent = 0;

  constructor(plan: MachinePlan, settings: Settings) {
    const program: Program<ReplicaProcess> = {
      start: (context) => this.#start(context),
      // Members are compared with the reference instead of with each other, because that comparison can name the
      // difference.
      digest: ({ machine }) => void machine.checkFinal(),
    };
    const pause = async (): Promise<void> => {
      this.guards.remove();
      await nextTurn();
      if (!this.isOver) this.guards.install();
    };
    super({ plan, program, checker: new SafetyChecker(), trace: settings.trace, yieldToNode: pause });
    this.#settings = settings;
    const violate = this.fail.bind(this);
    this.guards = new Guards({
      isEnabled: settings.guards ?? true,
      nowMs: () => this.rightClock.monotonicMs,
      violate,
    });
    const realWork = new RealWork({
      guards: this.guards,
      defer: (run) => this.scheduler.defer(run),
      onStalled: (message) => {
        this.hasStalled = true;
        violate('state-machine', message);
      },
    });
    this.realWork = realWork;
    this.#context = { guards: this.guards, realWork, ignoredFields: new Set(settings.ignoreFields), violate };
    for (const { computer } of this.nodes) computer.jumpWall(EPOCH_MS - NODES_EPOCH_MS);
    this.changeListener = {
      changed: (node) => {
        noteProgress();
        this.#see(node);
      },
    };
    if (settings.upgradeFrom !== undefined) this.#scheduleUpgrades();
  }

  /**
   * The reference is created on first use, under the guards. If the state machine throws, the error is reported and
   * then rethrown.
   */
  get reference(): Reference {
    const { stateMachine: make, invariants = {} } = this.#settings;
    return (this.#reference ??= new Reference({ ...this.#context, make, invariants }));
  }

  /** The number of commands that were applied. */
  get commands(): number {
    return this.#reference?.commands ?? 0;
  }

  /** The number of commands that were applied since the last quiet period or rebuild. */
  get commandsSinceEvent(): number {
    return this.commands - this.#commandsAtEvent;
  }

  /** Whether the state machine has waited for real I/O. */
  get hasRealIo(): boolean {
    return this.#context.realWork.hasWaited;
  }

  get isUpgrading(): boolean {
    return this.#old.size > 0;
  }

  /**
   * Simulates a quiet period by pausing the clients and then advancing all clocks. To a state machine, this looks like
   * a period without commands. Simulating the heartbeats of that period would take minutes of real time for each
   * simulated day.
   */
  keepQuiet(forMs: number): void {
    this.restsUntilMs = this.scheduler.nowMs + REST_MS;
    this.scheduler.schedule(REST_MS, () => {
      this.quietTimes++;
      this.#commandsAtEvent = this.commands;
      this.note(`${forMs} ms pass without a call`);
      for (const clock of [this.rightClock, ...this.nodes.map(({ computer }) => computer)]) clock.skip(forMs);
    });
  }

  /**
   * Call this when all members are down, and `host` is about to found a new cluster whose log does not continue the old
   * log.
   */
  beginCluster(host: string): void {
    this.note(`${host} begins a new cluster`);
    this.replaceChecker(new SafetyChecker());
    this.rebuilds++;
    this.#commandsAtEvent = this.commands;
  }

  /** Checks that no two calls of `openSession` return the same id, even in different clusters. */
  seeSession(id: number): void {
    if (this.#sessions.has(id)) this.fail('number-reused', `The session id ${id} was given out twice.`);
    this.#sessions.add(id);
  }

  /** Creates a state machine for the member on `host`. That state machine is compared with the reference. */
  checkedMachine(host: string): MemberMachine {
    const { stateMachine, upgradeFrom = stateMachine } = this.#settings;
    const isOld = this.#old.has(host);
    return new MemberMachine({
      name: host,
      machine: new GuardedMachine(isOld ? upgradeFrom : stateMachine, this.#context),
      isOld,
      isUpgrade: this.#settings.upgradeFrom !== undefined,
      reference: this.reference,
      realWork: this.#context.realWork,
      violate: this.#context.violate,
      onRestore: () => void this.restores++,
    });
  }

  /** Creates a state machine that is not compared with the reference, for a log that the reference has not applied. */
  uncheckedMachine(): AnyStateMachine {
    const { user, isBinary, takesBatches } = new GuardedMachine(this.#settings.stateMachine, this.#context);
    if (!isBinary) return user;
    const [machine, { realWork }] = [user as BinaryStateMachine, this.#context];
    return {
      level: machine.level ?? 1,
      takesBatches,
      apply: (entries: Parameters<BinaryStateMachine['apply']>[0]) => machine.apply(entries),
      snapshot() {
        const snapshot = machine.snapshot();
        return hasParts(snapshot) ? realWork.read(snapshot) : snapshot;
      },
      restore: (chunks: AsyncIterable<Uint8Array>) =>
        realWork.restore(chunks, (parts) => machine.restore(parts)),
    };
  }

  fail(property: string, message: string, cause?: unknown): void {
    if (this.violation === null) this.cause = cause;
    this.violate(property, message);
  }

  protected override onDown(node: SimulatedNode<ReplicaProcess>): void {
    super.onDown(node);
    const ended = this.#processes.get(node.host);
    this.#processes.delete(node.host);
    for (const run of [...(ended?.onEnd ?? [])]) run();
  }

  #see({ process }: SimulatedNode<ReplicaProcess>): void {
    const { last = 0, term = 0 } = process?.node?.inspect().view ?? {};
    this.highestIndex = Math.max(this.highestIndex, last);
    this.highestTerm = Math.max(this.highestTerm, term);
  }

  async #start({ host, loop, options, createTransport }: ProcessContext): Promise<ReplicaProcess> {
    const isOld = this.#old.has(host);
    const machine = this.checkedMachine(host);
    const stateMachine = machine.adapter();
    const replica = await openReplica({
      ...options,
      ...(createTransport !== null && { createTransport }),
      stateMachine,
      compareEveryMs: COMPARE_EVERY_MS,
      onEvent: (event) => {
        if (event.type === 'diverged')
          this.fail('divergence', `The members' digests differ: ${event.message}`);
        else if (event.type !== 'converged' && event.type !== 'level' && event.type !== 'warning')
          options.onEvent(event);
      },
    });
    const started: ReplicaProcess = {
      get node(): RaftNode<unknown> | null {
        return replica.node;
      },
      stop: () => replica.stop(),
      replica,
      machine,
      oldLevel: isOld ? (stateMachine.level ?? 1) : null,
      onEnd: new Set(),
    };
    if (!loop.isClosed) this.#processes.set(host, started);
    return started;
  }

  /** A rolling upgrade, in the middle of the run. */
  #scheduleUpgrades(): void {
    const { nodes, plan, scheduler } = this;
    for (const node of nodes) {
      this.#old.add(node.host);
      scheduler.schedule(plan.durationMs * (0.2 + (0.4 * node.number) / nodes.length), () => {
        this.note(`${node.host} is upgraded`);
        this.#old.delete(node.host);
        if (node.loop.isClosed) return;
        node.crash(null);
        scheduler.schedule(UPGRADE_DOWN_MS, () => node.start());
      });
    }
  }
}
