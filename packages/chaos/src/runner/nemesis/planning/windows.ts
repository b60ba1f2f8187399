// Decides which of the chosen faults are active together.
import type { Random } from '../../../util/random.ts';
import type { ScheduledFault } from '../interface/fault-plan.ts';
import type { Fault, PlanContext, Target } from '../interface/fault.ts';
import { shuffle } from '../interface/shuffle.ts';
import type { Goal } from './goals.ts';
import { mayOverlap, nestingDepth } from './occupancy.ts';

/** A fault that has been chosen, but has no start and stop times yet. */
export interface UnscheduledFault {
  readonly fault: Fault;
  readonly preset?: PlanContext['preset'];
  /** Replaces the target that the fault draws. */
  readonly target?: Target | undefined;
  /** How much longer than a usual fault it lasts. */
  readonly extraMs?: number;
  /** The name of the goal that it serves. */
  readonly goal?: string;
  /** This field and the next four are copied from the fault's goal. */
  readonly isEarly?: boolean;
  readonly isFirst?: boolean;
  readonly stage?: Goal['stage'];
  readonly isInMidWork?: boolean | undefined;
  readonly isSlowedDown?: boolean | undefined;
  readonly isFiller?: ScheduledFault['isFiller'];
  /** The faults that must overlap this one, because the run has no separate time for them. */
  readonly joined?: readonly Fault[];
}

/** Faults that are in force together, in the order in which they begin. */
export type Window = readonly UnscheduledFault[];

/** Joins each fault to the first window that it may overlap. */
export function joinAll(unscheduled: readonly UnscheduledFault[], most: number): Window[] {
  const windows: UnscheduledFault[][] = [];
  for (const entry of unscheduled) {
    const window = windows.find(
      (together) => together.length < most && together.every(({ fault }) => mayOverlap(fault, entry.fault)),
    );
    if (window === undefined) windows.push([entry]);
    else window.push(entry);
  }
  return windows.map(nest);
}

/**
 * Adds overlapping faults to every second fault that can have any, up to `overlap` faults in a window. The other faults
 * stay alone, since a system that is never available shows few bugs. The exception is a fault that can be joined by a
 * kind which the plan would otherwise lack. Each window lists its outermost fault first.
 */
export function joinEverySecond(
  unscheduled: readonly UnscheduledFault[],
  faults: readonly Fault[],
  overlap: number,
  random: Random,
): Window[] {
  const uses = new Map(faults.map((fault) => [fault, 0]));
  const planned = new Set(unscheduled.flatMap(({ fault, joined = [] }) => [fault, ...joined]));
  const unplanned = new Set(faults.filter((fault) => !planned.has(fault)));
  let eligible = 0;
  const windows = unscheduled.map((entry) => {
    const together: UnscheduledFault[] = [entry, ...(entry.joined ?? []).map((fault) => ({ fault }))];
    const fits = (fault: Fault): boolean => together.every((other) => mayOverlap(fault, other.fault));
    if (overlap === 1 || !faults.some(fits)) return together;
    const isDue =
      eligible++ % 2 === 0 || (unscheduled.length > 2 * unplanned.size && [...unplanned].some(fits));
    if (!isDue) return together;
    // Prefer the least used fault, so that a few windows cover many different pairs of faults.
    const rank = (fault: Fault): number => (unplanned.has(fault) ? -1 : (uses.get(fault) ?? 0));
    const candidates = shuffle(faults, random).sort((a, b) => rank(a) - rank(b));
    for (const fault of candidates) if (together.length < overlap && fits(fault)) together.push({ fault });
    for (const { fault } of together) {
      uses.set(fault, (uses.get(fault) ?? 0) + 1);
      unplanned.delete(fault);
    }
    return together;
  });
  return windows.map(nest);
}

function nest(together: Window): Window {
  return together.toSorted((a, b) => nestingDepth(a.fault) - nestingDepth(b.fault));
}
