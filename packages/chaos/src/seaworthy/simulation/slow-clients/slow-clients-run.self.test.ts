import { describe, expect, it } from 'vitest';

import { choosePlan } from '../choose-plan.ts';
import { readPlan } from '../plan-schema.ts';
import type { Plan, SlowClients } from '../plan.ts';
import { simulate } from '../simulate.ts';
import { chooseSlowClientsPlan } from './choose-slow-clients.ts';

const USUAL: SlowClients = {
  bitsPerSecond: 1_000_000,
  roundTripMs: 300,
  valueBytes: 250_000,
  parallelCalls: 6,
  waiters: 0,
  cuts: [],
};

function planWith(changes: Partial<SlowClients>): Plan {
  return {
    ...chooseSlowClientsPlan(1),
    size: 1,
    durationMs: 20_000,
    faults: [],
    slowClients: { ...USUAL, ...changes },
  };
}

describe('plans with slow clients', () => {
  const plans = Array.from({ length: 400 }, (_, seed) => choosePlan(seed));

  it('are drawn for about one seed in eighteen', () => {
    const { length } = plans.filter(({ slowClients }) => slowClients !== undefined);
    expect(length).toBeGreaterThan(12);
    expect(length).toBeLessThan(35);
  });

  it('cannot have features too', () => {
    const plan = { ...plans.find(({ features }) => features !== undefined), slowClients: USUAL };
    expect(() => readPlan(plan, 'plan.json')).toThrow('slowClients: cannot be combined with "features"');
  });
});

describe('a run with slow clients', () => {
  it('is reproducible and violates no property when the links are cut for a while', async () => {
    const plan = planWith({ waiters: 20, cuts: [{ atMs: 8_000, forMs: 7_000 }] });
    const result = await simulate(plan);
    expect(result).toMatchObject({ violation: null, verdict: 'valid' });
    expect(result.exercised.slowTransfers).toBeGreaterThan(0);
    expect(result.exercised.abandonedWaits).toBeGreaterThan(0);
    expect(await simulate(plan, { trace: () => undefined })).toEqual(result);
  });

  it.each<[string, Partial<SlowClients>]>([
    ['many short messages fill the link', { parallelCalls: 100, valueBytes: 10_000 }],
    [
      'a message takes longer than the server waits for a pong',
      { bitsPerSecond: 128_000, valueBytes: 1_000_000, parallelCalls: 3 },
    ],
  ])('violates no property when %s', async (_, changes) => {
    expect(await simulate(planWith(changes))).toMatchObject({ violation: null, verdict: 'valid' });
  });
});
