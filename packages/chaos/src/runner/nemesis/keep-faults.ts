import type { FaultPlan, ScheduledFault } from './fault-plan.ts';
import { TAIL_MS } from './timetable.ts';

/** A run without faults lasts no longer than this. */
const WITHOUT_FAULTS_SECONDS = 30;

/**
 * The plan with only these of its faults, and without the time of the others. Each fault keeps its length, what it
 * overlaps, and the gap that came just before it.
 */
export function keepFaults(plan: FaultPlan, kept: readonly ScheduledFault[]): FaultPlan {
  if (kept.length === 0)
    return {
      ...plan,
      faults: [],
      leftOut: [],
      timeLimitSeconds: Math.min(plan.timeLimitSeconds, WITHOUT_FAULTS_SECONDS),
    };
  const isKept = new Set(kept);
  const faults: ScheduledFault[] = [];
  /** On the old time axis: the end of all faults so far, and of those that were kept. */
  const endMs = { all: 0, kept: 0 };
  let gapMs = 0;
  let savedMs = 0;
  for (const fault of plan.faults.toSorted((a, b) => a.startMs - b.startMs)) {
    if (fault.startMs >= endMs.all) gapMs = fault.startMs - endMs.all;
    endMs.all = Math.max(endMs.all, fault.stopMs);
    if (!isKept.has(fault)) continue;
    savedMs += Math.max(0, fault.startMs - endMs.kept - gapMs);
    endMs.kept = Math.max(endMs.kept, fault.stopMs);
    faults.push({ ...fault, startMs: fault.startMs - savedMs, stopMs: fault.stopMs - savedMs });
  }
  const timeLimitSeconds = Math.min(
    plan.timeLimitSeconds,
    Math.ceil((endMs.kept - savedMs + TAIL_MS) / 1000),
  );
  return { ...plan, faults, leftOut: [], timeLimitSeconds };
}
