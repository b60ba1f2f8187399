import { describe, expect, it } from 'vitest';

import type { FaultPlan } from '../../nemesis/interface/fault-plan.ts';
import { keepFaults } from '../../nemesis/planning/keep-faults.ts';
import { parseFaultPlan } from '../../nemesis/parse-plan.ts';
import { listFaultStages, withStages } from './stages.ts';

function planOf(count: number): FaultPlan {
  const faults = Array.from({ length: count }, (_, at) => ({
    id: `f${at}`,
    startMs: 5000 * at,
    stopMs: 5000 * at + 3000,
    action: { kind: 'own' },
  }));
  return { seed: 1, nodes: ['n1', 'n2', 'n3'], timeLimitSeconds: 5 * count, faults, leftOut: [] };
}

const stagesOf = ({ faults }: FaultPlan): unknown[] => faults.map(({ stage }) => stage);

describe('the stages of an upgrade', () => {
  it('have faults only while the versions are mixed, or after the upgrade of a single node', () => {
    expect(listFaultStages(3, false)).toEqual([1, 2]);
    expect(listFaultStages(3, true)).toEqual([1, 2, 4, 5]);
    expect(listFaultStages(1, true)).toEqual([1]);
  });

  it('share the faults that begin within the time limit', () => {
    expect(stagesOf(withStages(planOf(4), [1, 2, 4, 5], 20_000))).toEqual([1, 2, 4, 5]);
    expect(stagesOf(withStages(planOf(6), [1, 2], 20_000))).toEqual([1, 1, 2, 2, 2, 2]);
    expect(stagesOf(withStages(planOf(1), [1, 2], 20_000))).toEqual([1]);
  });

  it('stay with their faults when a plan is shrunk, stored and replayed', () => {
    const plan = withStages(planOf(4), [1, 2], 20_000);
    const stored: unknown = JSON.parse(JSON.stringify(keepFaults(plan, plan.faults.slice(-1))));
    expect(stagesOf(withStages(parseFaultPlan('plan', stored), [1, 2], 8000))).toEqual([2]);
  });
});
