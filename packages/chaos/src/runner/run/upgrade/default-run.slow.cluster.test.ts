import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, describe, expect, it } from 'vitest';

import type { FaultPlan } from '../../nemesis/interface/fault-plan.ts';
import { toExperiment } from '../../test-file/to-experiment.ts';
import { executeExperiment, type RunOutcome } from '../run-experiment.ts';
import { shrinkFaults } from '../shrink/shrink-faults.ts';
import { upgradeTo } from './set-test.test.support.ts';

const store = await mkdtemp(join(tmpdir(), 'seaworthy-upgrade-'));
afterAll(() => rm(store, { recursive: true, force: true }));

function run(next: string, plan?: FaultPlan): Promise<RunOutcome> {
  const test = { ...upgradeTo(next), name: next, ...(plan && { timeLimit: plan.timeLimitSeconds }) };
  return executeExperiment(toExperiment(test, 1, plan), { store });
}

describe.concurrent('an upgrade of three nodes under the default faults', { timeout: 900_000 }, () => {
  it('is valid if the second version reads the old data, and has faults in each mix of versions', async () => {
    const { results } = await run('new');
    expect(results.reasons).toEqual([]);
    const course = results.faults.windows.map(({ kind }) => (kind === 'upgrade' ? 'U' : 'f')).join('');
    expect(course).toMatch(/^Uf+Uf+U$/);
  });

  it('is invalid if it misreads the old data, and shrinks to the upgrade alone', async () => {
    const { results, folder } = await run('misreading');
    expect(results.verdict).toBe('invalid');
    const { plan } = await shrinkFaults(folder, (shorter) => run('misreading', shorter), { maxRuns: 3 });
    expect(plan.faults).toEqual([]);
  });
});
