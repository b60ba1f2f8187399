import type { FaultPlan, ScheduledFault } from '../interface/fault-plan.ts';
import { LEAD_MS, TAIL_MS } from './timetable.ts';

/** The player leaves this long between two faults, unless the plan is paced. */
const LEAST_GAP_MS = 1000;

/**
 * Returns the plan with only the `kept` faults, which are matched by id, and removes the time that the other faults
 * took. Each kept fault retains its length, its overlaps and the gap just before it. The result is played `times`
 * times.
 */
export function keepFaults(plan: FaultPlan, kept: readonly ScheduledFault[], times = 1): FaultPlan {
  const once: ScheduledFault[] = [];
  /**
   * The time at which all faults seen so far have ended, and the time at which the kept faults have ended. Both are
   * times in the original plan.
   */
  const endMs = { all: 0, kept: 0 };
  let gapMs = 0;
  let savedMs = 0;
  for (const { id, startMs, stopMs } of plan.faults.toSorted((a, b) => a.startMs - b.startMs)) {
    if (startMs >= endMs.all) gapMs = startMs - endMs.all;
    endMs.all = Math.max(endMs.all, stopMs);
    const fault = kept.find((one) => one.id === id);
    if (fault === undefined) continue;
    if (once.length === 0) savedMs = startMs - Math.max(gapMs, LEAD_MS);
    else if (startMs >= endMs.kept) savedMs += startMs - endMs.kept - Math.max(gapMs, LEAST_GAP_MS);
    endMs.kept = Math.max(endMs.kept, stopMs);
    once.push({ ...fault, startMs: startMs - savedMs, stopMs: stopMs - savedMs });
  }
  const periodMs = endMs.kept - savedMs - (once[0]?.startMs ?? 0) + LEAST_GAP_MS;
  const faults = Array.from({ length: times }, (_, round) =>
    once.map((fault) => ({
      ...fault,
      id: round === 0 ? fault.id : `${fault.id}#${round + 1}`,
      startMs: fault.startMs + round * periodMs,
      stopMs: fault.stopMs + round * periodMs,
    })),
  ).flat();
  const lastMs = Math.max(0, ...faults.map(({ stopMs }) => stopMs));
  return { ...plan, faults, leftOut: [], timeLimitSeconds: Math.ceil((lastMs + TAIL_MS) / 1000) };
}
