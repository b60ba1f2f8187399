import type { ClusterPlan, ClusterRunResult } from '../plan.ts';
import { FaultInjector } from './fault-injector.ts';
import type { SimulatedProcess } from './program.ts';
import type { World } from './world.ts';

/** The clients of a run and the checks of their results. */
export interface SimulatedLoad {
  /** Called once the nodes have been told to start. */
  start(): void;
  /**
   * Runs the liveness phase after the plan's duration has elapsed; see `finish`. It is skipped if a property was
   * violated.
   */
  finish(faults: FaultInjector): Promise<void>;
  /** Runs the final checks, even after a violation. Returns null, or the reason why they reached no verdict. */
  judge?(): string | null;
  close(): void;
}

/** Runs the world's plan under `load`, to its end or to its first violation. */
export async function play<Plan extends ClusterPlan>(
  world: World<SimulatedProcess, Plan>,
  load: SimulatedLoad,
): Promise<ClusterRunResult<Plan>> {
  const faults = new FaultInjector(world);
  const uninstall = world.connections?.install();
  // A run creates thousands of expected errors, whose stack traces are costly and never read.
  const { stackTraceLimit } = Error;
  if (!world.isTraced) Error.stackTraceLimit = 0;
  try {
    for (const node of world.nodes) node.start();
    load.start();
    faults.schedule(world.plan.faults);
    await world.run(world.plan.durationMs);
    if (world.violation === null) await load.finish(faults);
    const unknown = load.judge?.() ?? null;
    return resultOf(world, world.violation === null ? unknown : null);
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
    world.endTrace();
    load.close();
    await world.yieldToNode();
    await uninstall?.();
  }
}

/** `unknown` is the reason why the run has no verdict, or null if it has one. */
function resultOf<Plan extends ClusterPlan>(
  world: World<SimulatedProcess, Plan>,
  unknown: string | null,
): ClusterRunResult<Plan> {
  return {
    plan: world.plan,
    verdict: world.violation !== null ? 'invalid' : unknown === null ? 'valid' : 'unknown',
    reason: unknown,
    violation: world.violation,
    exercised: { ...world.exercised },
    met: [...world.faultPhases].sort(),
    traceHash: world.traceHash,
    steps: world.steps,
    virtualMs: world.scheduler.nowMs,
  };
}
