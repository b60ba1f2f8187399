// A plan has no time for the starts of nodes or for elections, which may be most of a run.
import { FAULTS } from '../../nemesis/faults/index.ts';
import type { ScheduledFault } from '../../nemesis/interface/fault-plan.ts';

/** A longer set-up has built or installed something. */
const LONGEST_START_MS = 10_000;
/** The set-up counts as much as this many slow faults. */
const SET_UP_WEIGHT = 3;

/** How much a fault delays a plan, relative to a start of all nodes. */
function weightOf({ action }: ScheduledFault): number {
  const { isSlow = false, effects = [] } =
    FAULTS.find(({ fault }) => fault.name === action.kind)?.fault ?? {};
  if (isSlow) return 1;
  return effects.includes('stops') || effects.includes('shuts-down') ? 0.4 : 0.1;
}

/** How much longer than planned the faults from position `at` on will take, if those before have taken `delayMs` longer. */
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
