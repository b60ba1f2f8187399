import type { Environment, Facility } from '../environment/environment.ts';
import type { Random } from '../util/random.ts';
import type { Evidence } from './injection.ts';
import type { Target } from './schedule.ts';

export interface PlanContext {
  readonly random: Random;
  readonly nodes: readonly string[];
  readonly electionTimeoutMs: number;
  /** Draws a target that is the leader with this probability, and else any node. */
  target(leaderShare?: number): Target;
}

export interface FaultContext {
  /** Unique among the faults of a run. */
  readonly id: string;
  readonly environment: Environment;
  /** Aborted when the run is interrupted. */
  readonly signal: AbortSignal;
  /** The node that a target means now. `note` is ` (the leader)` or empty. */
  choose(target: Target): Promise<{ readonly node: string; readonly note: string }>;
  /** Records the start of the fault now, for a `start` that goes on after the fault is in force. */
  begins(): void;
}

/** One injection of a fault. A fault may add fields of its own, which `start` fills for `evidence` and `stop`. */
export interface FaultState {
  readonly nodes: readonly string[];
  /** For people: "n2 separated from all others". */
  readonly description: string;
}

/** A kind of fault. `Plan` is what the seed decides before the run; it must be JSON. */
export interface Fault<Plan extends object = object, State extends FaultState = FaultState> {
  readonly name: string;
  /** A CSS colour, such as `#c8401f`, for the report. */
  readonly colour?: string;
  /** Default 1. */
  readonly minNodes?: number;
  /** What the environment must set up before the nodes start. */
  readonly facilities?: readonly Facility[];
  /** What it occupies, such as `process` or `traffic`. Faults that share one of these never overlap. Default: its name. */
  readonly occupies?: readonly string[];
  /** Why it cannot be injected here; undefined if it can. Called once the nodes run. */
  unsupported?(environment: Environment): string | undefined | Promise<string | undefined>;
  plan(context: PlanContext): Plan;
  /** Picks the nodes when the fault is due, and changes nothing. If it throws, the fault is skipped with that reason. */
  prepare(plan: Plan, context: FaultContext): State | Promise<State>;
  /** Resolves when the fault is in force. */
  start(state: State, context: FaultContext): Promise<void>;
  /** Whether the system felt the fault. Called at its end, before `stop`. */
  evidence(state: State, context: FaultContext): Evidence | Promise<Evidence>;
  /** Undoes the fault. Also called after a `start` that failed, and a second time if it fails itself. */
  stop(state: State, context: FaultContext): Promise<void>;
}
