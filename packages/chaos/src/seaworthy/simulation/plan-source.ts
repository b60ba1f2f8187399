import type { SeedRange } from '../../simulator/engine/seed-range.ts';
import { choosePlan } from './choose-plan.ts';
import type { Plan, RunResult } from './plan.ts';
import { Steering } from './steering.ts';

/** A plan to run, and a callback for its result, which is null if the run gave none. */
export interface DrawnPlan {
  readonly plan: Plan;
  readonly onResult?: (result: RunResult | null) => void;
}

/**
 * Steering ignores this many of the latest runs, even finished ones, so that it chooses the same plans with any
 * number of workers.
 */
const RUNS_AHEAD = 32;

/** Yields the plans for a range of seeds. From each group of `steer` seeds, only the most promising plan is yielded. */
export async function* drawPlans(
  { first, last }: SeedRange,
  overrides: Partial<Plan>,
  steer: number,
): AsyncGenerator<DrawnPlan, void, undefined> {
  if (steer === 1) {
    for (let seed = first; seed <= last; seed++) yield { plan: choosePlan(seed, overrides) };
    return;
  }
  const steering = new Steering();
  const ahead: Promise<RunResult | null>[] = [];
  for (let seed = first; seed <= last; seed += steer) {
    const result = ahead.length === RUNS_AHEAD ? await ahead.shift() : null;
    if (result) steering.learn(result);
    const length = Math.min(steer, last - seed + 1);
    const plan = steering.choose(
      Array.from({ length }, (_, position) => choosePlan(seed + position, overrides)),
    );
    const { promise, resolve: onResult } = Promise.withResolvers<RunResult | null>();
    ahead.push(promise);
    yield { plan, onResult };
  }
}
