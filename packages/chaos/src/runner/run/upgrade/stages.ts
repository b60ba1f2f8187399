// A _stage_ is the number of nodes whose version has been changed so far, counting the upgrade and then the rollback.
// Three nodes are mixed at the stages 1 and 2, and during a rollback at the stages 4 and 5.
import type { FaultPlan } from '../../nemesis/interface/fault-plan.ts';

/** The stages at which faults are injected. A single node is never mixed, and gets its faults after its upgrade. */
export function listFaultStages(nodes: number, rollsBack: boolean): number[] {
  if (nodes === 1) return [1];
  const mixed = Array.from({ length: nodes - 1 }, (_, at) => at + 1);
  return rollsBack ? [...mixed, ...mixed.map((stage) => nodes + stage)] : mixed;
}

/**
 * Gives each stage an equal share of the plan's time. A fault of a stored plan keeps its stage, so that a shrunk plan
 * meets the same mix of versions as the run that failed.
 */
export function withStages(plan: FaultPlan, stages: readonly number[], timeLimitMs: number): FaultPlan {
  const starts = plan.faults.map(({ startMs }) => startMs);
  const firstMs = Math.min(...starts);
  // A thorough plan may go on far beyond the time limit.
  const spanMs = Math.max(1, Math.min(Math.max(...starts), timeLimitMs) - firstMs);
  const stageAt = (startMs: number): number | undefined =>
    stages[Math.min(stages.length - 1, Math.floor((stages.length * (startMs - firstMs)) / spanMs))];
  const faults = plan.faults.map((fault) => ({
    ...fault,
    stage: stages.find((stage) => stage === fault.stage) ?? stageAt(fault.startMs),
  }));
  return { ...plan, faults };
}
