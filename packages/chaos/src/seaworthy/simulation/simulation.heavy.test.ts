import { share } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { runSeeds } from './run-seeds.ts';

describe('a simulation', { timeout: 400_000 }, () => {
  it('finds no violation in the store over a few dozen seeds', async () => {
    const results = await runSeeds({
      what: { first: 1, last: share(30) },
      overrides: { durationMs: 12_000 },
      folder: null,
      shrinkRuns: 0,
    });
    expect(results.failures.map(({ seed, violation }) => ({ seed, ...violation }))).toEqual([]);
    expect(results.crashed).toEqual([]);
    expect(results.verdict).toBe('valid');
    // Rarer events, such as an installed snapshot, need more seeds or more time than this test has.
    const { elections, recoveries, crashes, partitions, diskFaults, snapshotsTaken, operations } =
      results.exercised;
    const counts = { elections, recoveries, crashes, partitions, diskFaults, snapshotsTaken, operations };
    for (const [name, count] of Object.entries(counts)) expect(`${name} ${count}`).not.toBe(`${name} 0`);
  });
});
