import type { Environment } from '../../environment/environment.ts';
import { findUnsupported } from '../interface/call-fault.ts';
import type { LeftOutFault, ScheduledFault } from '../interface/fault-plan.ts';
import type { Fault } from '../interface/fault.ts';
import { neverApplies } from '../interface/lacking.ts';
import { hasNodesFor, type TimetableOptions } from './timetable.ts';

/** Decides which of these faults to inject, and when. The same options give the same schedule. */
export type Planner = (faults: readonly Fault[], options: TimetableOptions) => ScheduledFault[];

export interface FittedPlan {
  readonly faults: readonly ScheduledFault[];
  /** The kinds that the plan does not have. */
  readonly leftOut: readonly LeftOutFault[];
}

/** A plan of the faults that can be injected. */
export interface Schedule extends FittedPlan {
  readonly durationMs: number;
}

/** The schedule that a planner makes for a duration. */
export function scheduleBy(planner: Planner, faults: readonly Fault[], options: TimetableOptions): Schedule {
  const { durationMs } = options;
  return { faults: planner(faults, options), leftOut: findUnplanned(planner, faults, options), durationMs };
}

/**
 * Schedules only the faults that the environment and its system support, so that no time is reserved for the others.
 */
export async function fitPlan(
  among: readonly Fault[],
  environment: Environment,
  given: TimetableOptions & { readonly callTimeoutMs?: number | undefined },
  schedule: (fitting: readonly Fault[]) => Schedule,
): Promise<Schedule> {
  const possible = among.filter((fault) => hasNodesFor(fault, given));
  const unfit = await findUnsupported(possible, environment, given.callTimeoutMs);
  const fitting = among.filter(({ name }) => !unfit.has(name));
  const { faults: planned, leftOut, durationMs } = schedule(fitting);
  const faults = planned.map((fault) => {
    const { action } = fault;
    const adapted = fitting.find(({ name }) => name === action.kind)?.adapt?.(action, environment);
    return { ...fault, action: { ...(adapted ?? action), kind: action.kind } };
  });
  const unsupported = [...unfit].map(([kind, reason]) => ({ kind, reason }));
  return {
    faults,
    leftOut: [...unsupported, ...leftOut].map((one) =>
      among.some((fault) => fault.name === one.kind && neverApplies(fault, environment))
        ? { ...one, neverApplies: true }
        : one,
    ),
    durationMs,
  };
}

/** The `faults` that do not fit into the duration, and the duration in which they would. */
export function lackingTime(
  planner: Planner,
  faults: readonly Fault[],
  options: TimetableOptions,
): { readonly kinds: readonly string[]; readonly neededMs: number } {
  const possible = faults.filter((fault) => hasNodesFor(fault, options));
  const missingIn = (durationMs: number): readonly string[] => {
    const planned = new Set(planner(faults, { ...options, durationMs }).map(({ action }) => action.kind));
    return possible.map(({ name }) => name).filter((name) => !planned.has(name));
  };
  const kinds = missingIn(options.durationMs);
  let neededMs = options.durationMs;
  for (let missing = kinds; missing.length > 0; missing = missingIn(neededMs))
    neededMs += 1_000 * Math.ceil(options.stretch ?? 1);
  return { kinds, neededMs };
}

/** The `faults` that the schedule does not have. */
function findUnplanned(
  planner: Planner,
  faults: readonly Fault[],
  options: TimetableOptions,
): LeftOutFault[] {
  const late = lackingTime(planner, faults, options);
  const reason = `the time limit is too short; use ${Math.ceil(late.neededMs / 1000)} s`;
  return listLeftOut(faults, options, late.kinds, reason);
}

/** Lists the faults that need more nodes than the run has, and the `kinds` for which the run is too short. */
export function listLeftOut(
  faults: readonly Fault[],
  options: TimetableOptions,
  kinds: readonly string[],
  reason: string,
): LeftOutFault[] {
  const nodes = options.hasOtherNodes === true ? 'nodes that suffer faults' : 'nodes';
  return faults.flatMap(({ name: kind, minNodes = 1 }): LeftOutFault[] => {
    if (!hasNodesFor({ minNodes }, options))
      return [{ kind, reason: `it needs at least ${minNodes} ${nodes}` }];
    return kinds.includes(kind) ? [{ kind, reason, lacksTime: true }] : [];
  });
}
