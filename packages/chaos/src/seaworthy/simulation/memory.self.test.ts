import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import { until } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { choosePlan } from './choose-plan.ts';
import type { Plan } from './plan.ts';
import { simulate } from './simulate.ts';

/**
 * Every part of a run references the run's plan. So if the plan has been garbage-collected, the whole run has been
 * freed.
 */
async function run(hasConnections: boolean): Promise<WeakRef<Plan>> {
  const plan = choosePlan(27, { durationMs: 8_000, size: 3, hasConnections });
  expect((await simulate(plan)).exercised.keysOperations).toBeGreaterThan(0);
  return new WeakRef(plan);
}

it('the simulator keeps only the last run in memory', async () => {
  const runs = [await run(false), await run(true)];
  await run(false);
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const kept = (): boolean[] => {
    collect();
    return runs.map((each) => each.deref() !== undefined);
  };
  await until('both runs to be collected', kept, {
    accept: (each) => !each.includes(true),
    intervalMs: 50,
  });
});
