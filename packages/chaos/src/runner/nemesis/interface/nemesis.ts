import type { Environment, Facility } from '../../environment/environment.ts';
import type { Application } from '../../history/application.ts';
import type { ReasonCode } from '../../history/reason.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { RunView } from '../../view/run-view.ts';
import type { FaultPlan } from './fault-plan.ts';
import type { ClientControl } from './fault.ts';
import type { NemesisMode, Policy } from './policy.ts';

/** The resources and limits of a nemesis. */
export interface NemesisContext {
  readonly environment: Environment;
  readonly recorder: Recorder;
  /** The current leader, as the nodes report it. */
  readonly leader: () => string | undefined;
  /**
   * The nodes that have accepted a write which began after `since`, in the recorder's time. Undefined if the clients
   * have tried no write since then, or if they choose their nodes themselves.
   */
  readonly writers?: (since: number) => readonly string[] | undefined;
  /** Call this just before injecting a fault, so that the workload preserves the data that the fault could destroy. */
  readonly beforeFault?: () => void;
  /** Milliseconds since the start of the main phase. */
  readonly elapsedMs: () => number;
  /** Aborted when no further fault is to begin. */
  readonly signal: AbortSignal;
  /** The time limit of the run, which {@link Nemesis.overtimeMs} does not change. */
  readonly timeLimitMs?: number;
  /** @internal */
  readonly run?: LiveRun | undefined;
}

/**
 * The waits for the jobs that a system has accepted. If there is no progress for too long, each resolves to a
 * description of the work that is not done.
 */
export interface WorkWaits {
  /** Waits until some of the jobs that are accepted from now on are done. */
  awaitNew(timeoutMs: number): Promise<string | undefined>;
  /** Waits until all accepted jobs are done, if the run has time for that. */
  awaitAll(): Promise<string | undefined>;
}

/** The run as the player sees it. */
export interface LiveRun {
  readonly view: RunView;
  readonly clients: ClientControl;
  /** Missing if a write needs no further work. */
  readonly work?: WorkWaits | undefined;
  readonly policy: Policy;
  /** How long the system may take to recover. */
  readonly recoveryMs: number;
  /** Some operation always completes within this time, unless the generator produces no operations. */
  readonly idleMs: number;
  /** The current time, on the clock that the view uses. */
  now(): number;
  /**
   * Waits for a condition on the view. False after `timeoutMs`, or when the run is stopped. If the wait is long, the
   * status line says that the run is waiting for `what`.
   */
  until(condition: () => boolean, timeoutMs: number, what: string): Promise<boolean>;
  /** Shows any other wait in the status line, as `until` does. */
  during<Result>(what: string, timeoutMs: number, waiting: Promise<Result>): Promise<Result>;
  /**
   * Called when no fault is active. If a write seems to be lost, it waits for the write to reappear. Resolves to false
   * if the write stays missing, and no further faults are then injected.
   */
  awaitMissingData?(): Promise<boolean>;
  /**
   * Called when no fault is active. Changes the versions of the nodes that are due before the fault with this id.
   * Resolves to false if that failed, and no further faults are then injected.
   */
  changeVersions?(fault: string): Promise<boolean>;
  /** Whether the run must continue because too few operations have succeeded. */
  lacksOperations(): boolean;
  /** Records that these kinds turned out not to fit the system. */
  leaveOut(faults: FaultPlan['leftOut']): void;
  /** Makes the run inconclusive. */
  report(code: ReasonCode, message: string): void;
}

/** What a nemesis needs to know about a run in order to plan it. */
export interface RunParameters {
  readonly seed: number;
  readonly timeLimitSeconds: number;
  /** The deadline of each call of a fault. Default 60,000. */
  readonly callTimeoutMs?: number;
  /** @internal Set if the plan may take longer than `timeLimitSeconds`, to meet the goals of the run. */
  readonly isOpenEnded?: boolean;
  /** @internal Why a majority of the nodes must keep running, if it must. */
  readonly keepsMajority?: string | undefined;
  /** @internal Set if the test says how many of its operations must succeed. */
  readonly demandsAvailability?: boolean;
  /** @internal */
  readonly application?: Application | undefined;
}

/** What is known of an environment before anything is built or started. Every environment is its own outline. */
export interface Outline extends Pick<Environment, 'nodes' | 'system' | 'relay'> {
  /** Undefined if the kind of environment is not chosen yet. It is then not `compose`. */
  readonly name: string | undefined;
}

/** Injects faults while the clients run. */
export interface Nemesis {
  /**
   * The kinds of faults it injects. The run is inconclusive unless a fault of each is recorded as `installed`. A kind
   * such as `outage-db` also counts for the name `outage`, unless it is itself among the names, or both are built in.
   */
  readonly names: readonly string[];
  /** What the environment must set up for these faults before the nodes start. */
  readonly facilities?: readonly Facility[];
  /** @internal Set if the test names no faults. A run reads {@link Policy.adaptsToSystem}. */
  readonly isDefault?: boolean;
  /** @internal */
  readonly planningMode?: NemesisMode | undefined;
  /** @internal The same nemesis for a thorough run. */
  thorough?(): Nemesis;
  /** @internal Returns a nemesis that follows a stored plan and has the same user-defined faults as this one. */
  following?(plan: FaultPlan): Nemesis;
  /** @internal Throws `bad_arguments` if a fault that the test names does not fit the outline or the time limit. */
  refuseUnfit?(outline: Outline, run: RunParameters): void;
  /** The faults that it cannot inject, as far as that is known before the nodes start. The run prints them. */
  preflight?(environment: Environment): Promise<FaultPlan['leftOut']>;
  /** The plan that it will follow, which is stored with the run. Called once the nodes are up, before `namesIn`. */
  planIn?(environment: Environment, run: RunParameters): Promise<FaultPlan>;
  /**
   * Replaces `names` if the kinds of faults depend on what the environment and its system support. Called once the
   * nodes are up.
   */
  namesIn?(environment: Environment): Promise<readonly string[]>;
  /**
   * How long after the time limit the nemesis's signal is aborted. The clients continue until `run` resolves. Default
   * 0.
   */
  readonly overtimeMs?: number;
  /** @internal The overtime of a run without a time limit. Default: `overtimeMs`. */
  readonly openEndedOvertimeMs?: number;
  /** Runs the schedule and undoes all of its faults. Resolves early if the signal is aborted. */
  run(context: NemesisContext): Promise<void>;
}

/**
 * The maximum time by which late and repeated faults may prolong a run. The values apply to a run with a time limit, a
 * run without a time limit, and a thorough run.
 */
export const OVERTIME_MS = { limited: 180_000, openEnded: 600_000, thorough: 7_200_000 } as const;
