// Builds a `Nemesis` from any source of a plan: the planner, a stored plan, or `planFaults`.
import { ChaosError } from '../../errors.ts';
import type { Environment } from '../environment/environment.ts';
import { toScheduled, type Plan } from './interface/fault-plan.ts';
import type { Fault } from './interface/fault.ts';
import { OVERTIME_MS, type Nemesis, type RunParameters } from './interface/nemesis.ts';
import { policyOf, type Policy } from './interface/policy.ts';
import { preflight } from './planning/preflight.ts';
import { FailoverWatch } from './playing/failover.ts';
import { recordSkipped } from './playing/injector.ts';
import { playPlan } from './playing/play-plan.ts';

export interface PlanSource extends Pick<Nemesis, 'names' | 'facilities' | 'planningMode'> {
  /** Every fault that a plan may have. */
  readonly faults: readonly Fault[];
  /** The faults that a plan for this particular system may have. Default: all of `faults`. */
  faultsIn?(environment: Environment): readonly Fault[];
  readonly repeats: number;
  /** Whether faults wait for failovers and restarts, and whether overlapping faults prefer different nodes. */
  readonly reacts: boolean;
  /** Called once for each environment. `run` is missing if the nemesis is used outside `runExperiment`. */
  plan(environment: Environment, run: RunParameters | undefined, policy: Policy): Promise<Plan>;
}

interface PlannedRun {
  readonly plan: Promise<Plan>;
  readonly policy: Policy;
  readonly callTimeoutMs: number | undefined;
}

/** The kinds that must take effect. */
function requiredKinds({ faults }: Plan): string[] {
  const required = faults.filter(({ need }) => need === 'required');
  // If all faults are optional, they are all treated as required, because a run in which no fault took effect must
  // never be valid.
  const planned = (required.length > 0 ? required : faults).map(({ action }) => action.kind);
  return [...new Set(planned)];
}

/** A nemesis that plans once the nodes run, and then follows that plan. */
export function followPlan(source: PlanSource): Nemesis {
  const { names, facilities = [], faults, repeats, reacts, planningMode: mode } = source;
  const isThorough = mode?.isThorough === true;
  const overtimeMs = OVERTIME_MS[isThorough ? 'thorough' : 'limited'];
  const openEndedOvertimeMs = OVERTIME_MS[isThorough ? 'thorough' : 'openEnded'];
  const traits = { planningMode: mode, isDefault: mode?.faults === 'default' && mode.mustRecover !== true };
  const runs = new WeakMap<Environment, PlannedRun>();
  const planFor = (environment: Environment, run?: RunParameters): PlannedRun => {
    if (run !== undefined || !runs.has(environment)) {
      // The policy is computed here and not taken from the run, because a test may call this nemesis without a run, or
      // from its own nemesis.
      const policy = policyOf(traits, run);
      const plan = source.plan(environment, run, policy);
      runs.set(environment, { plan, policy, callTimeoutMs: run?.callTimeoutMs });
    }
    return runs.get(environment) as PlannedRun;
  };
  return {
    names,
    facilities,
    ...traits,
    overtimeMs,
    openEndedOvertimeMs,
    preflight: (environment) =>
      preflight(
        (source.faultsIn?.(environment) ?? faults).filter(({ name }) => names.includes(name)),
        environment,
      ),
    planIn: async (environment, run) => {
      const { plan: drawn, policy } = planFor(environment, run);
      const plan = await drawn;
      return {
        seed: run.seed,
        // The plan lists services instead of their replicas, because that is how a run that follows the plan names its
        // nodes.
        nodes: [...new Set(environment.nodes.map(({ id, service = id }) => service))],
        timeLimitSeconds: Math.max(
          run.timeLimitSeconds,
          policy.extendsTime ? (plan.durationMs ?? 0) / 1000 : 0,
        ),
        ...(policy.depth === 'thorough' && { isThorough: true }),
        faults: plan.faults.map(toScheduled),
        leftOut: plan.leftOut,
      };
    },
    namesIn: async (environment) => requiredKinds(await planFor(environment).plan),
    run: async (context) => {
      const {
        environment,
        recorder: sink,
        elapsedMs,
        signal,
        run,
        beforeFault,
        timeLimitMs = Infinity,
      } = context;
      const { plan, policy, callTimeoutMs } = planFor(environment);
      const { faults: planned, leftOut, named, isStored = false, gapMs } = await plan;
      if (planned.length === 0 && leftOut.length > 0)
        throw new ChaosError(
          'fault_unsupported',
          'no fault fits the time limit and this environment; the shortest fault needs a time limit of about 8 s',
        );
      const endMs = isStored || policy.depth === 'thorough' ? Infinity : timeLimitMs;
      for (const { id, action } of planned.filter(({ startMs }) => startMs >= endMs))
        recordSkipped(sink, id, action.kind, 'it was planned for after the time limit');
      const inTime = planned
        .filter(({ startMs }) => startMs < endMs)
        .map((fault) => ({ ...fault, stopMs: Math.min(fault.stopMs, endMs) }));
      await playPlan({
        environment,
        elapsedMs,
        signal,
        run,
        beforeFault,
        plan: { faults: inTime, named, isStored, gapMs },
        faults,
        sink,
        repeats,
        policy,
        spreads: reacts,
        awaitsRestart: reacts,
        failover: reacts ? new FailoverWatch(context) : undefined,
        untilMs: timeLimitMs + (policy.extendsTime ? openEndedOvertimeMs : overtimeMs),
        ...(policy.endsAtLimit && { lastStartMs: timeLimitMs }),
        fillsUntilMs: timeLimitMs,
        callTimeoutMs,
      });
    },
  };
}
