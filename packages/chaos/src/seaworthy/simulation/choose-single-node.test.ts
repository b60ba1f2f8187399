import { describe, expect, it } from 'vitest';

import { choosePlan } from './choose-plan.ts';

describe('plans for one node', () => {
  const plans = Array.from({ length: 300 }, (_, seed) =>
    choosePlan(seed, { size: 1, spares: 0, changedBy: 'programs' }),
  );

  it('always include a crash that does not wait for a trigger point', () => {
    const spared = plans.filter(
      ({ faults }) =>
        !faults.some(
          (fault) => fault.type === 'crash' && fault.when === undefined && fault.nodes.includes(1),
        ),
    );
    expect(spared.map(({ seed }) => seed)).toEqual([]);
  });

  it('include a full disk and failing syncs, but no faults that need a peer', () => {
    const types = new Set(plans.flatMap(({ faults }) => faults.map(({ type }) => type)));
    expect([...types]).toEqual(expect.arrayContaining(['disk-full', 'sync-failure']));
    expect(['partition', 'transfer'].filter((type) => types.has(type as never))).toEqual([]);
  });
});
