import type { Environment } from '../environment/environment.ts';
import { ChaosError } from '../../errors.ts';
import { FailoverWatch } from './failover.ts';
import type { Fault } from './fault.ts';
import type { FittedPlan } from './fit-plan.ts';
import { OVERTIME_MS, type Nemesis, type RunParameters } from './nemesis.ts';
import { preflight } from './preflight.ts';
import { runNemesis } from './run-nemesis.ts';

export interface RunPlan extends FittedPlan {
  /** The kinds that stem from a group or the default, so that the run can be valid without those that do not fit. */
  readonly implied: readonly string[];
  /** The kinds that need not take effect, beside the faults that are marked so. */
  readonly dispensable?: readonly string[];
  readonly durationMs?: number;
}

export interface PlanSource extends Pick<Nemesis, 'names' | 'facilities' | 'isDefault'> {
  /** Every fault that a plan may have. */
  readonly faults: readonly Fault[];
  readonly repeats: number;
  /** Whether faults wait for failovers and restarts, and overlapping ones prefer different nodes. */
  readonly reacts: boolean;
  /** Called once for each environment. `run` is missing if the nemesis is used outside `runExperiment`. */
  plan(environment: Environment, run: RunParameters | undefined): Promise<RunPlan>;
}

/** The kinds that must take effect. */
export function requiredKinds({ faults, missing, implied, dispensable = [] }: RunPlan): string[] {
  const required = faults.filter(
    ({ isOptional, action }) => isOptional !== true && !dispensable.includes(action.kind),
  );
  // A run in which no fault took effect is never valid.
  const planned = (required.length > 0 ? required : faults).map(({ action }) => action.kind);
  return [
    ...new Set([...planned, ...missing.map(({ kind }) => kind).filter((kind) => !implied.includes(kind))]),
  ];
}

/** A nemesis that plans once the nodes run, and then follows that plan. */
export function followPlan(source: PlanSource): Nemesis {
  const { names, facilities = [], faults, repeats, reacts } = source;
  const runs = new WeakMap<Environment, { plan: Promise<RunPlan>; run: RunParameters | undefined }>();
  const planFor = (environment: Environment, run?: RunParameters): Promise<RunPlan> => {
    const known = run === undefined ? runs.get(environment) : undefined;
    const plan = known?.plan ?? source.plan(environment, run);
    if (known === undefined) runs.set(environment, { plan, run });
    return plan;
  };
  return {
    names,
    facilities,
    isDefault: source.isDefault ?? false,
    overtimeMs: OVERTIME_MS.limited,
    preflight: (environment) =>
      preflight(
        faults.filter(({ name }) => names.includes(name)),
        environment,
      ),
    planIn: async (environment, run) => {
      const plan = await planFor(environment, run);
      const leftOut = plan.missing.filter(({ kind }) => plan.implied.includes(kind));
      const { seed, isOpenEnded = false } = run;
      const timeLimitSeconds = Math.max(
        run.timeLimitSeconds,
        isOpenEnded ? (plan.durationMs ?? 0) / 1000 : 0,
      );
      // A run that follows the plan names services, and not their replicas.
      const nodes = [...new Set(environment.nodes.map(({ id, service = id }) => service))];
      return { seed, nodes, timeLimitSeconds, faults: plan.faults, leftOut };
    },
    namesIn: async (environment) => requiredKinds(await planFor(environment)),
    run: async (context) => {
      const { environment, recorder: sink, elapsedMs, signal, timeLimitMs = Infinity } = context;
      const skip = (id: string, kind: string, reason: string): void => {
        const record = { id, kind, nodes: [], description: kind, status: 'skipped', reason } as const;
        sink.startFault(record);
        sink.stopFault(record);
      };
      const { faults: planned, missing, implied } = await planFor(environment);
      const { callTimeoutMs, isOpenEnded = false } = runs.get(environment)?.run ?? {};
      if (implied.length > 0 && planned.length === 0)
        throw new ChaosError(
          'fault_unsupported',
          'no fault fits the time limit and this environment; the shortest needs about 8 s',
        );
      for (const { kind, reason } of missing)
        if (!implied.includes(kind)) skip(`unplanned-${kind}`, kind, reason);
      for (const { id, action } of planned.filter(({ startMs }) => startMs >= timeLimitMs))
        skip(id, action.kind, 'it was planned for after the time limit');
      const plan = planned
        .filter(({ startMs }) => startMs < timeLimitMs)
        .map((fault) => ({ ...fault, stopMs: Math.min(fault.stopMs, timeLimitMs) }));
      await runNemesis({
        environment,
        plan,
        faults,
        sink,
        elapsedMs,
        signal,
        repeats,
        implied,
        feedback: context.feedback,
        leader: () => context.leader(),
        spreads: reacts,
        awaitsRestart: reacts,
        failover: reacts ? new FailoverWatch(context) : undefined,
        beforeFault: context.beforeFault,
        untilMs: timeLimitMs + OVERTIME_MS[isOpenEnded ? 'openEnded' : 'limited'],
        callTimeoutMs,
      });
    },
  };
}
