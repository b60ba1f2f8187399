import { ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { SAFETY_PROPERTIES } from '../../simulator/engine/safety/safety-checker.ts';
import { ACCESS_PROPERTIES } from './access/properties.ts';
import { AUDIT_PROPERTIES } from './audits/properties.ts';
import { choosePlan } from './choose-plan.ts';
import { RETRY_PROPERTIES } from './clients/retry-check.ts';
import { CONTRACT_PROPERTIES } from './contracts/properties.ts';
import { FEATURE_PROPERTIES } from './features/properties.ts';
import { SLOW_CLIENT_PROPERTIES } from './slow-clients/properties.ts';

describe('the manual on simulations', () => {
  it('says of every property what it means', () => {
    const rows = ManualPage.read('internals/simulator-properties.md').rows();
    for (const [name, meaning] of Object.entries({
      ...SAFETY_PROPERTIES,
      ...CONTRACT_PROPERTIES,
      ...RETRY_PROPERTIES,
      ...AUDIT_PROPERTIES,
      ...FEATURE_PROPERTIES,
      ...SLOW_CLIENT_PROPERTIES,
      ...ACCESS_PROPERTIES,
    }))
      expect(rows).toContainEqual([`\`${name}\``, meaning]);
  });

  it('names every fault', () => {
    const types = new Set<string>();
    for (let seed = 0; seed < 200; seed++) for (const { type } of choosePlan(seed).faults) types.add(type);
    expect(types.size).toBeGreaterThan(12);
    const named = ManualPage.read('internals/simulator.md').section('Faults').names();
    for (const type of types) expect(named).toContain(type);
  });
});
