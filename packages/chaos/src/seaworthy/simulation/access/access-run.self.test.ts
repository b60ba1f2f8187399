import { describe, expect, it } from 'vitest';

import { choosePlan } from '../choose-plan.ts';
import { readPlan } from '../plan-schema.ts';
import type { Plan } from '../plan.ts';
import { simulate } from '../simulate.ts';

const PLANS: readonly Plan[] = Array.from({ length: 100 }, (_, seed) => choosePlan(seed + 1)).filter(
  ({ accessLoad }) => accessLoad !== undefined,
);

describe('plans with an access load', { timeout: 300_000 }, () => {
  it('cover each kind of access rules, and exclude the other special loads', () => {
    expect(new Set(PLANS.map(({ accessLoad }) => accessLoad?.rules))).toEqual(
      new Set([null, 'default', 'strict']),
    );
    const features = {
      nativeClients: 1,
      etcdClients: 0,
      endpoints: 'all',
      hasAccessControl: false,
      events: [],
    };
    expect(() => readPlan({ ...PLANS[0], features }, 'plan')).toThrow('accessLoad: cannot be combined');
  });

  it('produce reproducible runs that agree with the model', async () => {
    const plan =
      PLANS.find(({ size, diskReadMs }) => size === 3 && diskReadMs !== undefined) ?? expect.unreachable();
    const result = await simulate(plan);
    expect(result.violation).toBeNull();
    expect(result.exercised.snapshotsInstalled).toBeGreaterThan(0);
    expect(result.exercised.rebuilds).toBeGreaterThan(0);
    expect(await simulate(plan, { trace: () => undefined })).toEqual(result);
  });
});
