// The interface of all faults, built in or not. `plan` makes the random choices before the run, and the other functions
// act during the run. A fault counts toward a verdict only if its `evidence` shows that it had an effect on the system.
import type { Random } from '../../../util/random.ts';
import type { Environment, Facility } from '../../environment/environment.ts';
import type { Effect, Reach } from '../../history/effects.ts';
import type { Evidence } from './injection.ts';
import type { LiveRun } from './nemesis.ts';

/** The target of a fault, resolved at injection time. `draw`, in [0, 1), picks among the eligible nodes. */
export interface Target {
  readonly prefer: 'leader' | 'follower' | 'anybody';
  readonly draw: number;
  /** The node whose turn it is. It is chosen instead of `draw` if it is among the eligible nodes. */
  readonly node?: string | undefined;
}

/** @internal A kind of step that a sequence can do without. */
export type OptionalStep =
  | 'delays'
  | 'cuts'
  | 'one-way-cuts'
  | 'restarts'
  | 'pauses'
  | 'crash-points'
  | 'power-losses'
  | 'clock-jumps'
  | 'slow-disks';

export interface PlanContext {
  readonly random: Random;
  readonly nodes: readonly string[];
  readonly electionTimeoutMs: number;
  /** Parameters that the planner has already chosen, so that even a short run has each variant of a built-in fault. */
  readonly preset?: Readonly<Record<string, unknown>> | undefined;
  /** Draws a target that is the leader with this probability, and else any node. */
  target(leaderShare?: number): Target;
}

/** How a fault steers the clients of its run. */
export interface ClientControl {
  /** No operation begins while `step` runs. */
  holdDuring(step: () => Promise<void>): Promise<void>;
  /** The main workload runs at a multiple of its rate while `step` runs. */
  raiseRateDuring?(step: () => Promise<void>): Promise<void>;
  /**
   * @internal Keeps a client of `node` idle while `step` runs, with a read that `step` sends by calling `read`. That
   * function is undefined if the node has no client, or if the workload makes no reads.
   */
  reserveRead?(node: string, step: (read: (() => void) | undefined) => Promise<void>): Promise<void>;
}

export interface FaultContext {
  /** Unique among the faults of a run. */
  readonly id: string;
  readonly environment: Environment;
  /** Aborted when the run is interrupted. */
  readonly signal: AbortSignal;
  /** The node that a target refers to now. `note` is ` (the leader)`, ` (the primary)` or empty. */
  choose(target: Target): Promise<{ readonly node: string; readonly note: string }>;
  /** @internal Missing outside a run. */
  readonly run?: LiveRun | undefined;
  /** Records the start of the fault now. This is for a `start` that keeps working after the fault has taken effect. */
  begins(): void;
  /** Whether another fault has been in force together with this one so far. */
  overlapped(): boolean;
  /** Resolves after `milliseconds`, or when `signal` is aborted. */
  wait(milliseconds: number): Promise<void>;
}

/** One injection of a fault. A fault may add fields of its own, which `start` fills for `evidence` and `stop`. */
export interface FaultState {
  readonly nodes: readonly string[];
  /** The description that users see, such as "n2 separated from all others". */
  readonly description: string;
}

/** A kind of fault. `Plan` is what the seed decides before the run; it must be JSON. */
export interface Fault<Plan extends object = object, State extends FaultState = FaultState> {
  readonly name: string;
  /** What the fault does to its nodes. Default: inferred from the calls that `start` makes to the environment. */
  readonly effects?: readonly Effect[];
  /** @internal Default `node`. */
  readonly reach?: Reach;
  /** @internal How much more time the plan gives this fault than a usual fault. */
  readonly extraMs?: number;
  /**
   * @internal Set if the fault finds enough bugs for a default run to inject it twice. The value is the length of the
   * second injection.
   */
  readonly repeatMs?: number;
  /** @internal Set for a sequence: the kinds of steps that shrinking may leave out. */
  readonly optionalSteps?: readonly OptionalStep[];
  /** Its colour in the report, such as `#c8401f`. */
  readonly colour?: string;
  /** Default 1. */
  readonly minNodes?: number;
  /** What the environment must set up before the nodes start. */
  readonly facilities?: readonly Facility[];
  /**
   * The resources that the fault occupies: `traffic`, `loss`, `links`, `clock`, `cpu`, `disk`, `process`, or any other
   * word. Faults that share a resource never overlap, and a fault that occupies `*` overlaps with nothing. Default: the
   * fault's name.
   */
  readonly occupies?: readonly string[];
  /**
   * Set if the system takes a long time to recover from the fault, as it does after a membership change. The schedule
   * then leaves more time.
   */
  readonly isSlow?: boolean;
  /** The deadline of each of its functions. Default: the experiment's `callTimeoutMs`. */
  readonly timeoutMs?: number;
  /** Why it cannot be injected here; undefined if it can. Called once the nodes run. */
  unsupported?(environment: Environment): string | undefined | Promise<string | undefined>;
  plan(context: PlanContext): Plan;
  /** @internal Set if these fields depend on what the plan has drawn. Read them through {@link asPlanned}. */
  traitsOf?(plan: Plan): Pick<Fault, 'effects' | 'reach' | 'facilities' | 'optionalSteps'>;
  /** Fits a drawn plan to the environment. Not called for a plan that was written or stored. */
  adapt?(plan: Plan, environment: Environment): Plan;
  /** Picks the nodes when the fault is due, and changes nothing. If it throws, the fault is skipped with that reason. */
  prepare(plan: Plan, context: FaultContext): State | Promise<State>;
  /** Resolves when the fault is in force. Fails with `fault_refused` if the system rejected it and nothing changed. */
  start(state: State, context: FaultContext): Promise<void>;
  /**
   * @internal Resolves when a fault of several steps has taken its last step. The effects of that step stay in force.
   */
  finishSteps?(state: State): Promise<void>;
  /** Whether the fault had an effect on the system. Called when the fault ends, before `stop`. */
  evidence(state: State, context: FaultContext): Evidence | Promise<Evidence>;
  /** Undoes the fault. Also called after a `start` that failed, and a second time if it fails itself. */
  stop(state: State, context: FaultContext): Promise<void>;
  /** Called after `stop`: describes anything that was not restored, for a note in the history. */
  leftOver?(state: State, context: FaultContext): Promise<string | undefined>;
}

/** The plan of a fault that hits one node. */
export interface TargetPlan {
  readonly target: Target;
}

export function isSequence({ effects = [] }: Fault): boolean {
  return effects.includes('interrupts-recovery');
}

/** Finds the fault in `faults` that a plan's action names, and returns it with the traits that apply to that action. */
export function asPlanned(faults: readonly Fault[], action: { readonly kind: string }): Fault | undefined {
  const fault = faults.find(({ name }) => name === action.kind);
  return fault?.traitsOf === undefined ? fault : { ...fault, ...fault.traitsOf(action) };
}
