import { describe, expect, it } from 'vitest';

import { choosePlan } from './choose-plan.ts';
import { drawPlans, type DrawnPlan } from './plan-source.ts';
import type { Plan } from './plan.ts';
import { resultOf } from './pool/scripted-engine.test.support.ts';

/**
 * Draws plans in a fake setup where only clusters of seven nodes reach new coverage. Runs finish in groups of
 * `workers`, in reverse order within each group.
 */
async function draw(steer: number, workers: number): Promise<Plan[]> {
  const plans: Plan[] = [];
  const running: DrawnPlan[] = [];
  for await (const drawn of drawPlans({ first: 1, last: 150 * steer }, {}, steer)) {
    plans.push(drawn.plan);
    if (running.push(drawn) < workers) continue;
    for (const { plan, onResult } of running.splice(0).reverse())
      onResult?.(
        resultOf(plan, null, { steps: 30_000, met: [plan.size === 7 ? `${plan.seed}` : 'the usual'] }),
      );
  }
  return plans;
}

describe('steering', () => {
  it('prefers plans similar to those that reached a rare state', async () => {
    const ofSeven = (plans: readonly Plan[]): number => plans.filter(({ size }) => size === 7).length;
    expect(ofSeven(await draw(8, 1))).toBeGreaterThan(2 * ofSeven(await draw(1, 1)));
  });

  it('chooses the same plans regardless of the order in which runs end', async () => {
    const plans = await draw(4, 1);
    expect(await draw(4, 7)).toEqual(plans);
    expect(plans).toEqual(plans.map(({ seed }) => choosePlan(seed)));
    expect(plans.map(({ seed }) => Math.floor((seed - 1) / 4))).toEqual([...plans.keys()]);
  });
});
