import { FAULTS, faultsNamed } from '../nemesis/faults/index.ts';
import { FAULT_KINDS } from '../nemesis/faults/kinds.ts';
import { followPlan, requiredKinds } from '../nemesis/follow-plan.ts';
import { toPlay, type Plan } from '../nemesis/interface/fault-plan.ts';
import type { Nemesis } from '../nemesis/interface/nemesis.ts';
import { fitPlan, scheduleBy } from '../nemesis/planning/fit-plan.ts';
import { planByRank } from './ranked-planner.ts';
import { requestOf, type PlannedFault } from './schedule.ts';

export interface PlannedNemesisOptions {
  /**
   * The number of extra attempts, after the plan has ended, for a kind of fault that was refused or whose effect was
   * not confirmed. Default 2.
   */
  readonly repeats?: number;
}

/**
 * Makes a nemesis from a plan. Every kind of fault in the plan, and every kind that was requested from `planFaults`,
 * must take effect. If no kinds were requested, the nemesis makes a new plan with the kinds that the environment and
 * the system support.
 */
export function plannedNemesis(plan: readonly PlannedFault[], options: PlannedNemesisOptions = {}): Nemesis {
  const { repeats = 2 } = options;
  const { unplanned, defaults } = requestOf(plan);
  const asGiven = (): Plan => {
    const kinds = [...plan.map(({ action }) => action.kind), ...unplanned.map(({ kind }) => kind)];
    return { faults: plan.map(toPlay), leftOut: unplanned, named: defaults === undefined ? kinds : [] };
  };
  const names = requiredKinds(asGiven());
  // A plan may be written by hand, and edited until the run begins.
  const facilities = faultsNamed(names).flatMap((fault) => fault.facilities ?? []);
  return followPlan({
    names,
    faults: FAULTS.map(({ fault }) => fault),
    repeats,
    reacts: false,
    // The clock library is not requested here, because a program that does not run on Node.js may fail to start with
    // it. A test can request it through `nemesis()`.
    facilities: [...new Set(facilities)].filter((facility) => facility !== 'clock'),
    plan: async (environment, run) => {
      const planner = defaults?.();
      if (planner === undefined) return asGiven();
      const drifts = environment.capability('clock-monotonic').available;
      const kinds = FAULT_KINDS.filter((kind) => drifts || kind !== 'clock-drift');
      const options = { ...planner, callTimeoutMs: run?.callTimeoutMs };
      const fitted = await fitPlan(faultsNamed(kinds), environment, options, (fitting) =>
        scheduleBy(planByRank, fitting, options),
      );
      return { faults: fitted.faults.map(toPlay), leftOut: fitted.leftOut, named: [] };
    },
  });
}
