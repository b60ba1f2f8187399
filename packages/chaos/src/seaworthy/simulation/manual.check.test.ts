import { ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { choosePlan } from './choose-plan.ts';

describe('the manual on simulations', () => {
  it('names every fault', () => {
    const types = new Set<string>();
    for (let seed = 0; seed < 200; seed++) for (const { type } of choosePlan(seed).faults) types.add(type);
    expect(types.size).toBeGreaterThan(12);
    const named = ManualPage.read('internals/simulator.md').section('Faults').names();
    for (const type of types) expect(named).toContain(type);
  });
});
