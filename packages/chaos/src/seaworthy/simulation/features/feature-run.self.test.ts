import { describe, expect, it } from 'vitest';

import { choosePlan, chooseOrdinaryPlan } from '../choose-plan.ts';
import { readPlan } from '../plan-schema.ts';
import type { Plan } from '../plan.ts';
import { withAnySite, withNearSite } from '../site/choose-site.ts';
import { simulate } from '../simulate.ts';
import { chooseFeaturePlan } from './choose-features.ts';

const PLANS: readonly Plan[] = Array.from(
  { length: 1_000 },
  (_, seed) => chooseFeaturePlan(seed) ?? [],
).flat();

/** The cheapest generated plan of a kind. */
function shortest(fits: (plan: Plan) => boolean): Plan {
  const [plan] = PLANS.filter(fits).sort((a, b) => a.size * a.durationMs - b.size * b.durationMs);
  return plan ?? expect.unreachable();
}

function has({ features }: Plan, type: string): boolean {
  return features?.events.some((event) => event.type === type) ?? false;
}

describe('plans with features', () => {
  it('are drawn for about one seed in eight', () => {
    expect(PLANS.length).toBeGreaterThan(100);
    expect(PLANS.length).toBeLessThan(150);
    for (let seed = 0; seed < 50; seed++) {
      const { transactionLoad: _, ...plan } = choosePlan(seed);
      if ((plan.slowClients ?? plan.lostAnswers ?? plan.accessLoad) !== undefined) continue;
      const featurePlan = chooseFeaturePlan(seed);
      expect(plan).toEqual(
        featurePlan ? withNearSite(featurePlan) : withAnySite(chooseOrdinaryPlan(seed, {}), {}),
      );
    }
  });

  it('are not generated when overrides are given', () => {
    for (const { seed } of PLANS) expect(choosePlan(seed, { size: 3 }).features).toBeUndefined();
  });

  it('survive a round trip through JSON', () => {
    for (const plan of PLANS) expect(readPlan(JSON.parse(JSON.stringify(plan)), 'plan')).toEqual(plan);
  });

  it('include every kind of event, and quiet periods that last for hours', () => {
    const events = PLANS.flatMap(({ features }) => features?.events ?? []);
    expect(new Set(events.map(({ type }) => type))).toEqual(
      new Set([
        'backup',
        'sample-backups',
        'restore',
        'recover',
        'wipe',
        'delete-locks',
        'revoke',
        'grant',
        'quiet',
      ]),
    );
    expect(events.some((event) => event.type === 'quiet' && event.forMs > 2 * 3_600_000)).toBe(true);
  });
});

describe('a run with features', { timeout: 300_000 }, () => {
  it('is reproducible and violates no property across a restore and a recovery', async () => {
    const plan = shortest((each) => has(each, 'restore') && has(each, 'recover') && has(each, 'revoke'));
    const result = await simulate(plan);
    expect(result.violation).toBeNull();
    expect(result.exercised.rebuilds).toBeGreaterThanOrEqual(2);
    expect(result.exercised.etcdOperations).toBeGreaterThan(0);
    expect(result.exercised.losses).toBeGreaterThan(0);
    expect(await simulate(plan, { trace: () => undefined })).toEqual(result);
  });

  it('violates no property when the store is idle for longer than it retains history', async () => {
    const { violation, exercised } = await simulate(shortest((each) => has(each, 'quiet')));
    expect(violation).toBeNull();
    expect(exercised.quietMinutes).toBeGreaterThan(5);
  });
});
