// Estimates the remaining time of a run. A plan does not include the time that nodes need to start or to elect a
// leader, although that may be most of the run.
import { FAULTS } from '../../nemesis/faults/index.ts';
import type { ScheduledFault } from '../../nemesis/interface/fault-plan.ts';

/** A set-up that takes longer than this has probably built or installed something, which a restart does not repeat. */
const LONGEST_START_MS = 10_000;
/** In the estimate, the measured duration of the set-up has the same weight as this many slow faults. */
const SET_UP_WEIGHT = 3;

/** How much a fault delays a plan, relative to a start of all nodes. */
function weightOf({ action }: ScheduledFault): number {
  const { isSlow = false, effects = [] } =
    FAULTS.find(({ fault }) => fault.name === action.kind)?.fault ?? {};
  if (isSlow) return 1;
  return effects.includes('stops') || effects.includes('shuts-down') ? 0.4 : 0.1;
}

/**
 * Estimates how much longer than planned the faults from position `at` onwards will take, given that the earlier faults
 * have taken `delayMs` longer than planned.
 */
export function expectedDelayMs(
  plan: readonly ScheduledFault[],
  at: number,
  delayMs: number,
  setUpMs: number | undefined,
): number {
  const total = (faults: readonly ScheduledFault[]): number =>
    faults.reduce((all, one) => all + weightOf(one), 0);
  const weight = setUpMs === undefined ? 0 : SET_UP_WEIGHT;
  const seenMs = weight * Math.min(setUpMs ?? 0, LONGEST_START_MS) + delayMs;
  return (total(plan.slice(at)) * seenMs) / (weight + total(plan.slice(0, at + 1)));
}
